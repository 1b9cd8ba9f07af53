import CodeMirror from "codemirror";
import "codemirror/addon/mode/simple";
import "codemirror/addon/search/searchcursor";
import "codemirror/mode/javascript/javascript";
import "codemirror/mode/toml/toml";
import "codemirror/mode/xml/xml";
import "codemirror/mode/yaml/yaml";
import { useEffect, useRef, useState } from "react";
import { ExactText } from "./ExactText";

CodeMirror.defineSimpleMode("hcl", {
  start: [
    { regex: /"(?:[^\\"]|\\.)*"?/, token: "string" },
    { regex: /(?:#|\/\/).*/, token: "comment" },
    { regex: /(?:true|false|-?\d[\d.]*)\b/, token: "number" },
    { regex: /[\w-]+/, token: "property" },
  ],
});

export const languages: Record<string, string> = {
  Text: "null",
  JSON: "application/json",
  YAML: "yaml",
  HCL: "hcl",
  TOML: "toml",
  XML: "xml",
};

interface CodeProps {
  label: string;
  text: string;
  language: string;
  /** Without it the text is read-only. */
  set?(text: string): void;
  /** An error; if it names a line, it is shown there. */
  problem?: string;
  /** A text to mark, and which of its occurrences to scroll to. */
  find?: { text: string; step: number };
}

/** More marks than this make typing slow. */
const marksMax = 1000;

export function Code({ label, text, language, set, problem = "", find }: CodeProps): JSX.Element {
  const frame = useRef<HTMLDivElement>(null);
  const [editor, setEditor] = useState<ExactText>();
  const changed = useRef(set);
  changed.current = set;
  const readOnly = !set;
  useEffect(() => {
    const made = CodeMirror(frame.current as HTMLElement, {
      lineNumbers: true,
      lineWrapping: true,
      theme: "own",
      screenReaderLabel: label,
      readOnly,
      inputStyle: "contenteditable",
      // Tab goes on to the next field.
      lineSeparator: "\n",
      extraKeys: { Tab: false, "Shift-Tab": false },
    });
    made.getInputField().setAttribute("role", "textbox");
    made.getInputField().tabIndex = 0;
    setEditor(new ExactText(made, (text) => changed.current?.(text)));
    return () => made.getWrapperElement().remove();
  }, [label, readOnly]);
  useEffect(() => editor?.show(text), [editor, text]);
  const view = editor?.view;
  useEffect(() => view?.setOption("mode", languages[language]), [view, language]);
  useEffect(() => {
    const number = /(?:\bat |\bline )(\d+)/i.exec(problem)?.[1];
    if (!view || !number) return;
    const line = Math.min(Number(number), view.lineCount()) - 1;
    const note = Object.assign(document.createElement("div"), { className: "line-problem", textContent: problem });
    const widget = view.addLineWidget(line, note);
    view.scrollIntoView({ line, ch: 0 }, 48);
    return () => widget.clear();
  }, [view, problem]);
  const [wanted, step] = [find?.text, find?.step ?? 0];
  useEffect(() => {
    if (!view || !wanted) return;
    const cursor = view.getSearchCursor(wanted, undefined, true);
    const ranges: CodeMirror.MarkerRange[] = [];
    while (ranges.length < marksMax && cursor.findNext()) ranges.push({ from: cursor.from(), to: cursor.to() });
    const current = ranges[step % ranges.length];
    const marks = view.operation(() =>
      ranges.map((range) =>
        view.markText(range.from, range.to, { className: range === current ? "found current" : "found" }),
      ),
    );
    if (current) view.scrollIntoView(current, 48);
    return () => view.operation(() => marks.forEach((mark) => mark.clear()));
  }, [view, wanted, step]);
  return <div ref={frame} className={readOnly ? "code" : "code editable"} />;
}
