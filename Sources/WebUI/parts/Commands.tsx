import { useState } from "react";
import { Call } from "../data/agent";
import { consulLine, curlLine } from "../data/commands";
import { Dialog } from "./Dialog";

export function Copyable({ text }: { text: string }): JSX.Element {
  return (
    <div className="copyable">
      <pre tabIndex={0}>{text}</pre>
      <CopyButton text={text} />
    </div>
  );
}

export function CommandLines({ call }: { call: Call }): JSX.Element {
  const consul = consulLine(call);
  return (
    <>
      {consul && <Copyable text={consul} />}
      <Copyable text={curlLine(call)} />
    </>
  );
}

/** The lines are only made once they are asked for: a body may be large. */
export function CommandDetails({ call }: { call: Call }): JSX.Element {
  const [isOpen, setOpen] = useState(false);
  return (
    <details onToggle={() => setOpen(true)}>
      <summary>Command line</summary>
      {isOpen && <CommandLines call={call} />}
    </details>
  );
}

/** Puts the exact text on the clipboard, which a selection would not do with line ends and tabs. */
export function CopyButton({ text, children = "Copy" }: { text: string; children?: string }): JSX.Element {
  const [copied, setCopied] = useState<string>();
  const copy = () => {
    // `navigator.clipboard` needs HTTPS, which many agents do not have.
    const fill = (event: ClipboardEvent) => {
      event.clipboardData?.setData("text/plain", text);
      event.preventDefault();
    };
    document.addEventListener("copy", fill);
    if (document.execCommand("copy")) setCopied(text);
    document.removeEventListener("copy", fill);
  };
  return (
    <button type="button" onClick={copy}>
      {copied === text ? "Copied" : children}
    </button>
  );
}

export function Commands({ call }: { call: Call }): JSX.Element {
  const [isOpen, setOpen] = useState(false);
  return (
    <>
      <button className="plain wide-only" onClick={() => setOpen(true)}>
        Command line
      </button>
      {isOpen && (
        <Dialog title="On the command line" close={() => setOpen(false)}>
          <CommandLines call={call} />
        </Dialog>
      )}
    </>
  );
}
