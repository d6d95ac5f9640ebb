import { ApiError, filePath, tokenHeader } from "./api";

// upload writes a file to the store, and calls report with the number of bytes sent so far.
export function upload(name: string, file: Blob, replace: boolean, report: (sent: number) => void, signal: AbortSignal): Promise<void> {
  return new Promise((resolve, reject) => {
    const r = new XMLHttpRequest(); // fetch does not report upload progress
    r.open("PUT", filePath(name) + (replace ? "?mode=replace" : ""));
    for (const [header, value] of Object.entries(tokenHeader())) r.setRequestHeader(header, value);
    r.upload.onprogress = (e) => {
      report(e.loaded);
    };
    r.onload = () => {
      if (r.status < 300) resolve();
      else reject(new ApiError(r.status, errorText(r.responseText)));
    };
    r.onerror = () => {
      reject(new ApiError(0, "the server is not responding"));
    };
    r.onabort = () => {
      reject(new ApiError(0, "stopped"));
    };
    signal.addEventListener("abort", () => {
      r.abort();
    });
    r.send(file);
  });
}

function errorText(answer: string): string {
  try {
    return (JSON.parse(answer) as { error?: string }).error ?? answer;
  } catch {
    return answer;
  }
}
