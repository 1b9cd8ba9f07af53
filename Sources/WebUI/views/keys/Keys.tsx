import { names } from "../../data/commands";
import { useLive } from "../../data/live";
import { count } from "../../data/text";
import { IfAllowed, Removal } from "../../parts/Actions";
import { Creation, Editable } from "../../parts/Editable";
import { Loaded } from "../../parts/Loaded";
import { Page, Split } from "../../parts/Page";
import { go, page, useParameter } from "../../shell/route";
import { History } from "./History";
import { HistoryLink, key } from "./key";
import { folderPage, keyPath, readKey, selectionPage } from "./paths";
import { Export, Import, Relocation } from "./Transfers";
import { Tree } from "./Tree";

function Contents({ folder }: { folder: string }): JSX.Element {
  return (
    <Loaded live={useLive<string[]>(`${keyPath(folder)}?keys`)}>
      {(keys) =>
        keys && (
          <div className="stack">
            <p>This deletes {count(keys.length, "key")}. They can be restored only while they are in the history.</p>
            <pre tabIndex={0}>
              {keys.slice(0, 100).join("\n")}
              {keys.length > 100 && "\n…"}
            </pre>
          </div>
        )
      }
    </Loaded>
  );
}

function FolderActions({ folder }: { folder: string }): JSX.Element {
  const selection = { name: folder, isFolder: true };
  return (
    <div className="bar">
      <a className="button" href={selectionPage(selection, "history")}>
        History
      </a>
      <Export key={folder} folder={folder} />
      <IfAllowed right={["key", folder]}>
        <a className="button" href={selectionPage(selection, "import")}>
          Import
        </a>
        {folder && (
          <>
            <a className="button" href={selectionPage(selection, "rename")}>
              Rename
            </a>
            <a className="button" href={selectionPage(selection, "duplicate")}>
              Duplicate
            </a>
            <Removal
              verb="Delete folder"
              subject={folder}
              done={() => go(page("kv"))}
              call={{
                method: "DELETE",
                path: `${keyPath(folder)}?recurse`,
                cli: ["kv delete", "-recurse", ...names(folder)],
              }}
            >
              <Contents folder={folder} />
            </Removal>
          </>
        )}
      </IfAllowed>
    </div>
  );
}

/** Paths are `folder/`, `folder/create` and `folder/key/edit`. */
export function Keys({ path }: { path: string[] }): JSX.Element {
  const [view] = useParameter("view");
  const last = path[path.length - 1];
  const name = (["", "edit", "create"].includes(last) ? path.slice(0, -1) : path).join("/");
  const isKey = last === "edit" && !!name;
  const folder = isKey ? name.slice(0, name.lastIndexOf("/") + 1) : name && `${name}/`;
  const selection = { name: isKey ? name : folder, isFolder: !isKey };
  const opened = () => {
    if (view === "history") return <History key={selection.name} selection={selection} />;
    if (view === "import") return <Import folder={folder} />;
    if (["rename", "duplicate"].includes(view))
      return <Relocation key={view + selection.name} selection={selection} moves={view === "rename"} />;
    if (isKey)
      return (
        <Editable
          kind={key}
          read={readKey(name)}
          absence={
            <p>
              <HistoryLink name={name} />
            </p>
          }
        />
      );
    return last === "create" && <Creation key={folder} kind={key} initial={{ name: folder, text: "" }} />;
  };
  const detail = opened();
  return (
    <Page
      title="Keys"
      summary={folder ? <code>{folder}</code> : "The key-value store"}
      call={{ path: `${keyPath(folder)}?recurse`, cli: ["kv get", "-recurse", ...names(folder)] }}
      actions={
        <IfAllowed right={["key", folder]}>
          <a className="button" href={folderPage(folder, "create")}>
            New key
          </a>
        </IfAllowed>
      }
    >
      {!detail && <FolderActions folder={folder} />}
      <Split detail={detail}>
        <Tree selected={selection.name} />
      </Split>
    </Page>
  );
}
