import { names } from "../../data/commands";
import { useLive } from "../../data/live";
import { count } from "../../data/text";
import { IfAllowed, Removal } from "../../parts/Actions";
import { Creation, Editable } from "../../parts/Editable";
import { Loaded } from "../../parts/Loaded";
import { Page, Split } from "../../parts/Page";
import { go, page } from "../../shell/route";
import { folderPage, key, keyPath, readKey } from "./key";
import { Tree } from "./Tree";

function Contents({ folder }: { folder: string }): JSX.Element {
  return (
    <Loaded live={useLive<string[]>(`${keyPath(folder)}?keys`)}>
      {(keys) =>
        keys && (
          <div className="stack">
            <p>This deletes {count(keys.length, "key")} and cannot be undone.</p>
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

/** Paths are `folder/`, `folder/create` and `folder/key/edit`. */
export function Keys({ path }: { path: string[] }): JSX.Element {
  const last = path[path.length - 1];
  const name = (["", "edit", "create"].includes(last) ? path.slice(0, -1) : path).join("/");
  const isKey = last === "edit" && !!name;
  const folder = isKey ? name.slice(0, name.lastIndexOf("/") + 1) : name && `${name}/`;
  const detail = isKey ? (
    <Editable kind={key} read={readKey(name)} />
  ) : (
    last === "create" && <Creation key={folder} kind={key} initial={{ name: folder, text: "" }} />
  );
  return (
    <Page
      title="Keys"
      summary={folder ? <code>{folder}</code> : "The key-value store"}
      call={{ path: `${keyPath(folder)}?recurse`, cli: ["kv get", "-recurse", ...names(folder)] }}
      actions={
        <IfAllowed right={["key", folder]}>
          {folder && !detail && (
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
          )}
          <a className="button" href={folderPage(folder, "create")}>
            New key
          </a>
        </IfAllowed>
      }
    >
      <Split detail={detail}>
        <Tree selected={isKey ? name : folder} />
      </Split>
    </Page>
  );
}
