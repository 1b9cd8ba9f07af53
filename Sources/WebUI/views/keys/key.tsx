import { Call } from "../../data/agent";
import { names } from "../../data/commands";
import { remembered, useStore } from "../../data/store";
import { count, dotted } from "../../data/text";
import { Code, languages } from "../../parts/Code";
import { Kind } from "../../parts/Editable";
import { Field } from "../../parts/Form";
import { page } from "../../shell/route";

/** `Flags` are a text where they are too large for a number. */
type Stored = [{ Key: string; Value: string | null; Flags: number | string; Session?: string; ModifyIndex: number }];

const language = remembered("language", "Text");

/** Browsers resolve `.` and `..` in a path, so a key with such parts goes as one part. */
const parts = (key: string) => (/(^|\/)\.\.?(\/|$)/.test(key) ? [key] : key.split("/"));
export const keyPath = (key: string): string => `/v1/kv/${parts(key).map(encodeURIComponent).join("/")}`;
export const keyPage = (key: string): string => page("kv", ...parts(key), "edit");
export const folderPage = (folder: string, action = ""): string =>
  page("kv", ...(folder ? parts(folder.slice(0, -1)) : []), action);
export const readKey = (key: string): Call => ({ path: keyPath(key), cli: ["kv get", ...names(key)] });

const bytesOf = ([{ Value }]: Stored) => Uint8Array.from(atob(Value ?? ""), (character) => character.charCodeAt(0));

function textOf(stored: Stored): string | undefined {
  try {
    return new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytesOf(stored));
  } catch {
    return undefined;
  }
}

function Value({ text, note, set }: { text: string; note?: string; set?(text: string): void }): JSX.Element {
  const chosen = useStore(language);
  return (
    <>
      <div className="bar">
        <span className="muted gap">{note}</span>
        <select aria-label="Syntax" value={chosen} onChange={({ target }) => language.set(target.value)}>
          {Object.keys(languages).map((name) => (
            <option key={name}>{name}</option>
          ))}
        </select>
      </div>
      <Code label="Value" text={text} language={chosen} set={set} />
    </>
  );
}

export const key: Kind<Stored, { name: string; text: string }> = {
  noun: "key",
  listPage: () => page("kv"),
  title: ([{ Key }]) => Key,
  right: ([{ Key }]) => ["key", Key],
  draft(stored) {
    const text = textOf(stored);
    return text === undefined ? undefined : { name: stored[0].Key, text };
  },
  text: ({ text }) => text,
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
  View({ stored }) {
    const [[{ Flags, ModifyIndex, Session, Value: encoded }], text] = [stored, textOf(stored)];
    return (
      <>
        <Value
          text={text ?? encoded ?? ""}
          note={dotted(
            count(bytesOf(stored).length, "byte"),
            text === undefined && "not text, shown as base64",
            `index ${ModifyIndex}`,
            Flags && `flags ${Flags}`,
          )}
        />
        {Session && (
          <p>
            Locked by session{" "}
            <a href={page("sessions", Session)}>
              <code>{Session}</code>
            </a>
          </p>
        )}
      </>
    );
  },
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
      <Value text={draft.text} note="Value" set={(text) => set({ text })} />
    </>
  ),
  Dependents: ({ stored: [{ Session }] }) => (
    <>{Session && `Session ${Session} holds its lock, and loses it. `}This cannot be undone.</>
  ),
};
