import { useRef, useState } from "react";
import { Call } from "../data/agent";
import { consulLine, curlLine } from "../data/commands";
import { Dialog } from "./Dialog";

export function Copyable({ text }: { text: string }): JSX.Element {
  const code = useRef<HTMLPreElement>(null);
  const [copied, setCopied] = useState<string>();
  const copy = () => {
    // `navigator.clipboard` needs HTTPS, which many agents do not have.
    if (code.current) getSelection()?.selectAllChildren(code.current);
    if (document.execCommand("copy")) setCopied(text);
  };
  return (
    <div className="copyable">
      <pre ref={code} tabIndex={0}>
        {text}
      </pre>
      <button type="button" onClick={copy}>
        {copied === text ? "Copied" : "Copy"}
      </button>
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
