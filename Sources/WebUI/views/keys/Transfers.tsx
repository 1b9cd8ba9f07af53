import { useState } from "react";
import { read, send } from "../../data/agent";
import { StoredKey } from "../../data/records";
import { useMissing } from "../../data/rights";
import { Code } from "../../parts/Code";
import { Heading } from "../../parts/Editable";
import { Field, Problem, useAttempt } from "../../parts/Form";
import { Plan, PlannedForm, Step } from "../../parts/Review";
import { go, markSaved, useUnsaved } from "../../shell/route";
import { folderPage, keyPath, Selection, selectionPage } from "./paths";
import { exported, importation, parsedExport, relocation } from "./transfer";

function planOf(steps: Step[]): Plan {
  return {
    steps,
    warnings: steps.length > 1 ? [`This takes ${steps.length} transactions. If one fails, the earlier ones stay.`] : [],
  };
}

/** Renames or duplicates a key or a folder. */
export function Relocation({ selection, moves }: { selection: Selection; moves: boolean }): JSX.Element {
  const { name, isFolder } = selection;
  const [typed, setTyped] = useState(name);
  useUnsaved(typed !== name);
  const to = isFolder && !typed.endsWith("/") ? `${typed}/` : typed;
  const verb = moves ? "Rename" : "Duplicate";
  const plan = async () => {
    if (to.startsWith("/")) throw new Error("A key cannot begin with a slash.");
    const source = await send<StoredKey[]>({ path: keyPath(name) + (isFolder ? "?recurse" : "") });
    if (source.isFiltered) throw new Error("Your token may not read all keys of this folder.");
    return planOf(relocation(source.value ?? [], name, to, (await read<string[]>(`${keyPath(to)}?keys`)) ?? [], moves));
  };
  const done = () => {
    markSaved();
    go(selectionPage({ name: to, isFolder }), true);
  };
  return (
    <>
      <Heading title={`${verb} ${name}`} back={selectionPage(selection)} />
      <PlannedForm title={`${verb} ${name}?`} plan={plan} done={done}>
        <Field label="New name" required autoFocus value={typed} set={setTyped} />
        {moves && <p className="muted">Programs that read the old name find nothing there afterwards.</p>}
      </PlannedForm>
    </>
  );
}

export function Import({ folder }: { folder: string }): JSX.Element {
  const [text, setText] = useState("");
  const [typed, setTyped] = useState("");
  const attempt = useAttempt();
  useUnsaved(!!text);
  const plan = async () => {
    const pairs = parsedExport(text, typed && !typed.endsWith("/") ? `${typed}/` : typed);
    const keys = pairs.map(({ Key }) => Key);
    let shared = keys[0]?.slice(0, keys[0].lastIndexOf("/") + 1) ?? "";
    while (!keys.every((key) => key.startsWith(shared))) shared = shared.replace(/[^/]*\/$/, "");
    return planOf(importation(pairs, (await read<StoredKey[]>(`${keyPath(shared)}?recurse`)) ?? []));
  };
  const load = async (file?: File) =>
    file && setText(new TextDecoder("utf-8", { fatal: true }).decode(await file.arrayBuffer()));
  const done = () => {
    markSaved();
    go(folderPage(folder), true);
  };
  return (
    <>
      <Heading title="Import keys" back={folderPage(folder)} />
      <PlannedForm title="Import these keys?" plan={plan} done={done}>
        <div className="bar fields">
          <label className="field">
            <span>File from consul kv export</span>
            <input type="file" accept=".json" onChange={({ target }) => attempt.run(() => load(target.files?.[0]))} />
          </label>
          <Field label="Folder to put before each key" placeholder="none" value={typed} set={setTyped} />
        </div>
        <Problem text={attempt.problem} />
        <Code label="Export" language="JSON" text={text} set={setText} />
      </PlannedForm>
    </>
  );
}

/** An export that lacks keys would be taken for a backup, so it is refused. */
export function Export({ folder }: { folder: string }): JSX.Element {
  const attempt = useAttempt();
  const missing = useMissing("read", [["key", folder]]);
  const download = async () => {
    const { value, isFiltered } = await send<StoredKey[]>({ path: `${keyPath(folder)}?recurse` });
    if (isFiltered || missing?.length)
      throw new Error("Your token may not read all of these keys, so the export would be incomplete.");
    const href = URL.createObjectURL(new Blob([exported(value ?? [])], { type: "application/json" }));
    Object.assign(document.createElement("a"), { href, download: `${folder.replaceAll("/", "-")}keys.json` }).click();
    URL.revokeObjectURL(href);
  };
  return (
    <>
      <button disabled={attempt.isBusy} onClick={() => attempt.run(download)}>
        Export
      </button>
      <Problem text={attempt.problem} />
    </>
  );
}
