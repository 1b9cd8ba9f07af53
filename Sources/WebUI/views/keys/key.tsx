import { useState } from "react";
import { names } from "../../data/commands";
import { useLive } from "../../data/live";
import { StoredKey } from "../../data/records";
import { formattedJSON, languageOf, syntaxError } from "../../data/syntax";
import { remembered, useStore } from "../../data/store";
import { count, dotted, moment } from "../../data/text";
import { Author } from "../../parts/Author";
import { Code, languages } from "../../parts/Code";
import { CopyButton } from "../../parts/Commands";
import { Kind } from "../../parts/Editable";
import { Field, Problem, useAttempt } from "../../parts/Form";
import { page } from "../../shell/route";
import { KeyChange } from "../changes/changes";
import { folderPage, keyPage, keyPath, selectionPage } from "./paths";
import { bytesOf, textOf } from "./values";

/** For the values whose language cannot be told. */
const usualLanguage = remembered("language", "Text");

function Value({
  name,
  text,
  note,
  set,
}: {
  name: string;
  text: string;
  note?: string;
  set?(text: string): void;
}): JSX.Element {
  const [chosen, setChosen] = useState<string>();
  const [find, setFind] = useState({ text: "", step: 0 });
  const attempt = useAttempt();
  const [told, usual] = [languageOf(name, text), useStore(usualLanguage)];
  const language = chosen ?? told ?? usual;
  const matches = find.text ? text.toLowerCase().split(find.text.toLowerCase()).length - 1 : undefined;
  return (
    <>
      <div className="bar">
        <input
          className="find"
          aria-label="Find in the value"
          placeholder="Find"
          value={find.text}
          onChange={({ target }) => setFind({ text: target.value, step: 0 })}
          onKeyDown={(event) => {
            if (event.key !== "Enter") return;
            event.preventDefault();
            setFind({ ...find, step: find.step + 1 });
          }}
        />
        <span className="muted gap" role="status">
          {matches !== undefined && count(matches, "match", "matches")}
        </span>
        {set && language === "JSON" && (
          <button type="button" onClick={() => attempt.run(() => set(formattedJSON(text)))}>
            Format
          </button>
        )}
        <CopyButton text={text}>Copy value</CopyButton>
        <select
          aria-label="Syntax"
          value={language}
          onChange={({ target }) => (told ? setChosen(target.value) : usualLanguage.set(target.value))}
        >
          {Object.keys(languages).map((name) => (
            <option key={name}>{name}</option>
          ))}
        </select>
      </div>
      <Problem text={attempt.problem} />
      <Code label="Value" text={text} language={language} set={set} find={find} />
      {note && <p className="muted">{note}</p>}
    </>
  );
}

export const HistoryLink = ({ name }: { name: string }): JSX.Element => (
  <a href={selectionPage({ name, isFolder: false }, "history")}>History</a>
);

/** When and by whom the value was written, if the history still has that change. */
function Origin({ name, index }: { name: string; index: number }): JSX.Element | null {
  const path = `${keyPath(name, "kv-history")}?stale&limit=1&before=${index + 1}`;
  const change = useLive<KeyChange[]>(path, "rarely").value?.[0];
  if (!change || change.Index !== index) return null;
  if (!change.Time) return <>Written before the history begins · </>;
  return (
    <>
      Written {moment(change.Time)} {change.AccessorID && <Author accessor={change.AccessorID} />} ·{" "}
    </>
  );
}

export const key: Kind<[StoredKey], { name: string; text: string }> = {
  noun: "key",
  listPage: () => page("kv"),
  title: ([{ Key }]) => Key,
  right: ([{ Key }]) => ["key", Key],
  draft([{ Key, Value }]) {
    const text = textOf(Value);
    return text === undefined ? undefined : { name: Key, text };
  },
  text: ({ text }) => text,
  typed: ({ name }) => name,
  async review(draft, over) {
    if (!draft) return [];
    const language = languageOf(draft.name, textOf(over?.[0].Value) ?? "", draft.text);
    const error = draft.text && (await syntaxError(draft.text, language));
    return [
      error && `This is not valid ${language}: ${error}`,
      over?.[0].ExpirationTime && "The key has a TTL. Saving makes it permanent.",
      over?.[0].Session && "A session has locked the key. Its holder may not expect a change.",
      /^\s|\s$/.test(draft.name) && !over && "The name begins or ends with a space.",
    ].flatMap((warning) => warning || []);
  },
  save({ name, text }, over) {
    const [index, flags] = [over?.[0].ModifyIndex ?? 0, over?.[0].Flags ?? 0];
    return {
      method: "PUT",
      path: `${keyPath(name)}?cas=${index}&flags=${flags}`,
      body: text,
      cli: ["kv put", "-cas", `-modify-index=${index}`, ...(flags ? [`-flags=${flags}`] : []), ...names(name), "-"],
    };
  },
  occupied: ({ name }) => keyPath(name),
  page: ({ name, text }) => (name.endsWith("/") && !text ? folderPage(name) : keyPage(name)),
  remove: ([{ Key, ModifyIndex }]) => ({
    method: "DELETE",
    path: `${keyPath(Key)}?cas=${ModifyIndex}`,
    cli: ["kv delete", "-cas", `-modify-index=${ModifyIndex}`, ...names(Key)],
  }),
  View({ stored: [{ Key, Flags, ModifyIndex, Session, ExpirationTime, Value: encoded }] }) {
    const text = textOf(encoded);
    return (
      <>
        <Value
          name={Key}
          text={text ?? encoded ?? ""}
          note={dotted(
            count(bytesOf(encoded).length, "byte"),
            text === undefined && "not text, shown as base64",
            text?.includes("\r\n") && "CRLF line ends",
            `index ${ModifyIndex}`,
            Flags && `flags ${Flags}`,
            ExpirationTime && `expires ${moment(ExpirationTime)}`,
          )}
        />
        <p>
          <Origin name={Key} index={ModifyIndex} />
          <HistoryLink name={Key} />
          {Session && (
            <>
              {" "}
              · Locked by session{" "}
              <a href={page("sessions", Session)}>
                <code>{Session}</code>
              </a>
            </>
          )}
        </p>
      </>
    );
  },
  Actions: ({ stored: [{ Key: name }] }) => (
    <>
      <a className="button" href={selectionPage({ name, isFolder: false }, "rename")}>
        Rename
      </a>
      <a className="button" href={selectionPage({ name, isFolder: false }, "duplicate")}>
        Duplicate
      </a>
    </>
  ),
  Form: ({ draft, set, isNew }) => (
    <>
      {isNew && (
        <Field
          label="Key"
          required
          autoFocus
          placeholder="folder/name"
          value={draft.name}
          set={(name) => set({ name })}
        />
      )}
      <Value name={draft.name} text={draft.text} set={(text) => set({ text })} />
    </>
  ),
  Dependents: ({ stored: [{ Session }] }) => (
    <>
      {Session && `Session ${Session} holds its lock, and loses it. `}It can be restored only while it is in the
      history.
    </>
  ),
};
