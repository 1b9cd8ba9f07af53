import CodeMirror from "codemirror";
import "codemirror/addon/mode/simple";
import "codemirror/mode/javascript/javascript";
import "codemirror/mode/toml/toml";
import "codemirror/mode/xml/xml";
import "codemirror/mode/yaml/yaml";
import { useEffect, useRef, useState } from "react";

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
}

export function Code({ label, text, language, set, problem = "" }: CodeProps): JSX.Element {
  const frame = useRef<HTMLDivElement>(null);
  const [editor, setEditor] = useState<CodeMirror.Editor>();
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
      // Carriage returns stay as they are, and Tab goes on to the next field.
      lineSeparator: "\n",
      extraKeys: { Tab: false, "Shift-Tab": false },
    });
    made.getInputField().setAttribute("role", "textbox");
    made.getInputField().tabIndex = 0;
    made.on("change", (_, change) => change.origin !== "setValue" && changed.current?.(made.getValue()));
    setEditor(made);
    return () => made.getWrapperElement().remove();
  }, [label, readOnly]);
  useEffect(() => {
    if (!editor || editor.getValue() === text) return;
    editor.setValue(text);
    editor.clearHistory();
  }, [editor, text]);
  useEffect(() => editor?.setOption("mode", languages[language]), [editor, language]);
  useEffect(() => {
    const number = /(?:\bat |\bline )(\d+)/i.exec(problem)?.[1];
    if (!editor || !number) return;
    const line = Math.min(Number(number), editor.lineCount()) - 1;
    const note = Object.assign(document.createElement("div"), { className: "line-problem", textContent: problem });
    const widget = editor.addLineWidget(line, note);
    editor.scrollIntoView({ line, ch: 0 }, 48);
    return () => widget.clear();
  }, [editor, problem]);
  return <div ref={frame} className={readOnly ? "code" : "code editable"} />;
}
