import { useLive } from "../../data/live";
import { Namespace } from "../../data/schema";
import { count, dotted } from "../../data/text";
import { IfAllowed } from "../../parts/Actions";
import { Creation, Editable } from "../../parts/Editable";
import { Loaded } from "../../parts/Loaded";
import { Page, Split } from "../../parts/Page";
import { SearchedList } from "../../parts/SearchedList";
import { listQuery, page } from "../../shell/route";
import { holdings, namespaceDraft, namespaceKind, readNamespace } from "./namespace";

/** The path of the form has an underscore, which the name of no namespace has. */
const creation = "_create";

export function Namespaces({ path: [name] }: { path: string[] }): JSX.Element {
  const list = { path: "/v1/namespaces", cli: ["namespace list"] };
  const live = useLive<Namespace[]>(list.path);
  const detail =
    name === creation ? (
      <Creation kind={namespaceKind} initial={namespaceDraft({ Name: "" })} />
    ) : (
      name && <Editable kind={namespaceKind} read={readNamespace(name)} />
    );
  return (
    <Page
      title="Namespaces"
      summary={live.value && count(live.value.length, "namespace")}
      call={list}
      actions={
        <IfAllowed right={["operator"]}>
          <a className="button" href={page("namespaces", creation)}>
            New namespace
          </a>
        </IfAllowed>
      }
    >
      <Split detail={detail}>
        <Loaded live={live}>
          {(all) => (
            <SearchedList
              label="namespaces"
              items={all ?? []}
              id={({ Name }) => Name}
              text={({ Name, Description }) => dotted(Name, Description)}
              needs={[["operator"]]}
              empty="Each team has its own services, keys, tokens and mesh rules in one."
              row={(one) => ({
                to: page("namespaces", one.Name) + listQuery(),
                name: one.Name,
                detail: one.DeletedAt ? "being deleted" : one.Description,
                aside: holdings(one),
                version: one.ModifyIndex,
              })}
            />
          )}
        </Loaded>
      </Split>
    </Page>
  );
}
