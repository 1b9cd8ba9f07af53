import CodeMirror from "codemirror";

/**
 * Keeps the line ends of a text out of its editor, where the cursor could get between CR and LF.
 *
 * Each line keeps the end that it had. New lines get the one that the text begins with.
 */
export class ExactText {
  private ends: string[] = [];
  private usualEnd = "\n";
  private text = "";
  private isLoading = false;

  constructor(
    readonly view: CodeMirror.Editor,
    changed: (text: string) => void,
  ) {
    view.on("beforeChange", (_, { text, update, from, to }) => {
      const lines = text.map((line, place) => (place < text.length - 1 ? line.replace(/\r$/, "") : line));
      if (!this.isLoading && lines.some((line, place) => line !== text[place])) update?.(from, to, lines);
    });
    view.on("changes", (_, changes) => {
      if (this.isLoading) return;
      for (const { from, to, text } of changes) {
        this.ends = [
          ...this.ends.slice(0, from.line),
          ...text.slice(1).map(() => this.usualEnd),
          ...this.ends.slice(to.line),
        ];
      }
      this.text = view
        .getValue()
        .split("\n")
        .map((line, place) => line + (this.ends[place] ?? ""))
        .join("");
      changed(this.text);
    });
  }

  show(text: string): void {
    if (text === this.text) return;
    this.text = text;
    this.ends = text.match(/\r?\n/g) ?? [];
    this.usualEnd = this.ends[0] ?? "\n";
    this.isLoading = true;
    this.view.setValue(text.replaceAll("\r\n", "\n"));
    this.isLoading = false;
    this.view.clearHistory();
  }
}
