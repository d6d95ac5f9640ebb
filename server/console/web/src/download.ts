import { request } from "./api";

interface SavePicker {
  showSaveFilePicker?: (options: { suggestedName: string }) => Promise<{ createWritable: () => Promise<WritableStream<Uint8Array>> }>;
}

// download saves an answer as a file. Browsers that can write it as it comes do so; the others hold it in memory first.
export async function download(path: string, name: string, init: RequestInit = {}): Promise<void> {
  const picker = (window as unknown as SavePicker).showSaveFilePicker;
  if (picker !== undefined) {
    let file;
    try {
      file = await picker.call(window, { suggestedName: name });
    } catch (e) {
      if (e instanceof DOMException && e.name === "AbortError") return; // the user chose no file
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
