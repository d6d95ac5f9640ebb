import { request } from "./api";

interface SavePicker {
  showSaveFilePicker?: (options: { suggestedName: string }) => Promise<{ createWritable: () => Promise<WritableStream<Uint8Array>> }>;
}

// download saves a response as a file. It streams to disk if the browser supports that, and buffers
// the response in memory otherwise.
export async function download(path: string, name: string, init: RequestInit = {}): Promise<void> {
  const picker = (window as unknown as SavePicker).showSaveFilePicker;
  if (picker !== undefined) {
    let file;
    try {
      file = await picker.call(window, { suggestedName: name });
    } catch (e) {
      if (e instanceof DOMException && e.name === "AbortError") return; // the user canceled the dialog
      throw e;
    }
    const response = await request(path, init);
    await response.body?.pipeTo(await file.createWritable());
    return;
  }
  const address = URL.createObjectURL(await (await request(path, init)).blob());
  const link = document.createElement("a");
  link.href = address;
  link.download = name;
  link.click();
  window.setTimeout(() => {
    URL.revokeObjectURL(address);
  }, 60_000);
}
