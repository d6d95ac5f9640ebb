// LogLine is one line of output from the logs command.
export interface LogLine {
  number: number;
  time: string;
  level: string;
  node: string;
  text: string;
}

const form = /^(\d{4}-\d\d-\d\dT[\d:.]+Z) (\S+) +(\S+) ([^]*)$/;

// LogBuffer splits streamed text into lines and keeps the most recent ones.
export class LogBuffer {
  lines: LogLine[] = [];
  count = 0;
  private rest = "";

  constructor(private readonly max: number) {}

  // push adds the next chunk of text.
  push(text: string): void {
    const lines = (this.rest + text).split("\n");
    this.rest = lines.pop() ?? "";
    for (const line of lines) this.lines.push(this.parse(line));
    if (this.lines.length > this.max) this.lines = this.lines.slice(-this.max);
  }

  // end flushes a final line that has no newline.
  end(): void {
    if (this.rest !== "") this.push("\n");
  }

  private parse(line: string): LogLine {
    const [, time = "", level = "", node = "", text = line] = form.exec(line) ?? [];
    this.count++;
    return { number: this.count, time, level, node, text };
  }
}
