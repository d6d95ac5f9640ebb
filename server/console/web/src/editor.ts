import { autocompletion, closeBrackets, closeBracketsKeymap, closeCompletion, completionKeymap, type Completion, type CompletionContext, type CompletionResult } from "@codemirror/autocomplete";
import { defaultKeymap, history, historyKeymap, indentWithTab } from "@codemirror/commands";
import { bracketMatching, HighlightStyle, StreamLanguage, syntaxHighlighting } from "@codemirror/language";
import { forceLinting, linter, type Diagnostic } from "@codemirror/lint";
import { highlightSelectionMatches, searchKeymap } from "@codemirror/search";
import { EditorState, Transaction, type Text } from "@codemirror/state";
import { drawSelection, EditorView, highlightActiveLine, keymap, lineNumbers, placeholder } from "@codemirror/view";
import { tags } from "@lezer/highlight";

import { ApiError, request } from "./api";
import { byteOf, placeOf } from "./editor_places";

const keywords = new Set(
  `from follow event time watermark late into filter where transform select extend set drop rename parse unnest tee join left right full semi anti cross asof on using aggregate
  by group having distinct sort order asc desc limit offset over partition union all except intersect let create replace job as and or not in is null like between case when then
  else end true false exists show explain analyze interval timestamp date cast pause resume assert with values using sample`.split(/\s+/),
);

const language = StreamLanguage.define({
  name: "rainsql",
  token(stream) {
    if (stream.eatSpace()) return null;
    if (stream.match("--")) {
      stream.skipToEnd();
      return "comment";
    }
    if (stream.match(/^'(?:[^']|'')*'?/)) return "string";
    if (stream.match(/^"(?:[^"]|"")*"?/)) return "variableName";
    if (stream.match(/^\d+(?:\.\d+)?(?:e[+-]?\d+)?[a-z]*/i)) return "number";
    const word = stream.match(/^[A-Za-z_]\w*/);
    if (Array.isArray(word)) {
      if (keywords.has(word[0].toLowerCase())) return "keyword";
      return stream.peek() === "(" ? "function" : "variableName";
    }
    stream.next();
    return null;
  },
  tokenTable: { function: tags.function(tags.variableName) },
  languageData: { commentTokens: { line: "--" }, closeBrackets: { brackets: ["(", "[", "{", "'"] } },
});

const colours = HighlightStyle.define([
  { tag: tags.keyword, color: "var(--keyword)", fontWeight: "600" },
  { tag: tags.string, color: "var(--string)" },
  { tag: tags.number, color: "var(--number)" },
  { tag: tags.comment, color: "var(--quiet)" },
  { tag: tags.function(tags.variableName), color: "var(--function)" },
]);

async function complete(context: CompletionContext): Promise<CompletionResult | null> {
  const text = context.state.doc.toString();
  const before = context.matchBefore(/[\w'./$]+/);
  if (!context.explicit && before === null) return null;
  const abort = new AbortController();
  context.addEventListener("abort", () => {
    abort.abort();
  });
  try {
    const answer = await request(`/complete?cursor=${String(byteOf(text, context.pos))}`, { method: "POST", body: text, signal: abort.signal });
    const found = (await answer.json()) as { from: number; items: { text: string; kind: string; detail?: string; open?: boolean }[] };
    const types: Record<string, string> = { column: "property", function: "function", keyword: "keyword", file: "text" };
    const options = found.items.map((item): Completion => ({ label: item.text, detail: item.detail ?? "", type: types[item.kind] ?? "text" }));
    return options.length === 0 ? null : { from: placeOf(text, found.from), options, filter: false };
  } catch {
    return null; // completion is optional
  }
}

// problemAt returns a diagnostic for the word at the given line and column. Columns count
// characters, not UTF-16 units.
function problemAt(doc: Text, line: number, column: number, message: string): Diagnostic {
  const whole = doc.line(Math.min(Math.max(1, line), doc.lines));
  const skipped = Array.from(whole.text).slice(0, Math.max(0, column - 1)).join("").length;
  const from = Math.min(whole.from + skipped, whole.to);
  const word = /^(?:\w+|'[^']*'?|\S)/.exec(whole.text.slice(skipped));
  return { from, to: Math.min(whole.to, from + (word?.[0].length ?? 0)), severity: "error", message };
}

async function check(view: EditorView): Promise<Diagnostic[]> {
  const text = view.state.doc.toString();
  if (text.trim() === "") return [];
  try {
    await request("/describe", { method: "POST", body: text });
  } catch (e) {
    if (e instanceof ApiError && e.line > 0) return [problemAt(view.state.doc, e.line, e.column, e.hint === "" ? e.message : `${e.message}: ${e.hint}`)];
  }
  return [];
}

// Editor is the query editor, with completion and inline errors.
export class Editor {
  private readonly view: EditorView;

  constructor(parent: HTMLElement, text: string, onRun: () => void, onChange: (text: string, isTyped: boolean) => void) {
    const nonce = document.querySelector<HTMLMetaElement>("meta[name=style-nonce]")?.content ?? "";
    const run = (view: EditorView): boolean => {
      closeCompletion(view);
      onRun();
      return true;
    };
    this.view = new EditorView({
      parent,
      state: EditorState.create({
        doc: text,
        extensions: [
          EditorView.cspNonce.of(nonce),
          EditorView.contentAttributes.of({ "aria-label": "Query", spellcheck: "false", autocapitalize: "off" }),
          keymap.of([{ key: "Mod-Enter", run }, ...closeBracketsKeymap, ...completionKeymap, ...defaultKeymap, ...searchKeymap, ...historyKeymap, indentWithTab]),
          lineNumbers(), history(), drawSelection(), bracketMatching(), closeBrackets(), highlightActiveLine(), highlightSelectionMatches(),
          language, syntaxHighlighting(colours), autocompletion({ override: [complete] }), linter(check, { delay: 600 }),
          placeholder("FROM 'orders.csv' LIMIT 100"),
          EditorView.lineWrapping,
          EditorView.updateListener.of((u) => {
            if (u.docChanged) onChange(u.state.doc.toString(), u.transactions.some((t) => t.annotation(Transaction.userEvent) !== undefined));
          }),
        ],
      }),
    });
  }

  get text(): string {
    return this.view.state.doc.toString();
  }

  set text(text: string) {
    if (text !== this.text) this.view.dispatch({ changes: { from: 0, to: this.view.state.doc.length, insert: text } });
    forceLinting(this.view);
  }

  // selected returns the selected text, or the whole text if nothing is selected.
  get selected(): string {
    const { from, to } = this.view.state.selection.main;
    return from === to ? this.text : this.view.state.sliceDoc(from, to);
  }

  // show moves the cursor to a line and column.
  show(line: number, column: number): void {
    const { from } = problemAt(this.view.state.doc, line, column, "");
    this.view.dispatch({ selection: { anchor: from }, scrollIntoView: true });
    this.view.focus();
  }

  focus(): void {
    this.view.focus();
  }

  destroy(): void {
    this.view.destroy();
  }
}
