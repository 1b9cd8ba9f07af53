import { url } from "../../data/agent";
import { useEach } from "../../data/live";
import { useMayWrite } from "../../data/rights";
import { count } from "../../data/text";
import { IfAllowed } from "../../parts/Actions";
import { Creation, Editable } from "../../parts/Editable";
import { SearchedList } from "../../parts/SearchedList";
import { Loaded } from "../../parts/Loaded";
import { Page, Split } from "../../parts/Page";
import { listQuery, page } from "../../shell/route";
import { entry, Entry, kindPaths, nameOf, readEntry, template } from "./entry";
import { Versions } from "./Versions";

function EntryVersions({ kind, name }: { kind?: string; name?: string }): JSX.Element {
  if (!kind || !name) return <Versions title="History" path="/v1/config-history?" back={page("config")} isWhole />;
  return (
    <Versions
      title={`Versions of ${kind}/${name}`}
      path={url`/v1/config-history?kind=${kind}&name=${name}&`}
      back={page("config", kind, name)}
      right={entry.right({ Kind: kind, Name: name })}
    />
  );
}

export function ConfigEntries({ path: [kind, name, ofName] }: { path: string[] }): JSX.Element {
  const live = useEach<Entry[]>(kindPaths);
  const entries = kindPaths.flatMap((path) => live.value?.get(path) ?? []);
  const listed = name && kind !== "history" ? kind : "service-defaults";
  const detail =
    kind === "history" ? (
      <EntryVersions key={`${name}/${ofName}`} kind={name} name={ofName} />
    ) : kind === "create" ? (
      <Creation kind={entry} initial={template("service-defaults")} />
    ) : (
      name && (
        <Editable
          kind={entry}
          read={readEntry(kind, name)}
          absence={
            <p>
              <a href={page("config", "history", kind, name)}>Look for earlier versions</a>
            </p>
          }
        />
      )
    );
  return (
    <Page
      title="Config entries"
      summary={live.value && count(entries.length, "entry", "entries")}
      call={{ path: url`/v1/config/${listed}`, cli: ["config list", `-kind=${listed}`] }}
      actions={
        <>
          <a className="button" href={page("config", "history")}>
            History
          </a>
          <IfAllowed right={useMayWrite(["mesh"]) ? ["mesh"] : ["service", name]}>
            <a className="button" href={page("config", "create")}>
              New entry
            </a>
          </IfAllowed>
        </>
      }
    >
      <Split detail={detail}>
        <Loaded live={live}>
          {() => (
            <SearchedList
              label="config entries"
              columns={{ name: "Name", detail: "Kind" }}
              items={entries}
              id={entry.title}
              text={entry.title}
              needs={[["service"], ["mesh"]]}
              empty="Config entries set the protocols, routes and gateways of the service mesh. A service-defaults entry is the usual start."
              row={(one) => ({
                to: page("config", one.Kind, nameOf(one)) + listQuery(),
                name: nameOf(one),
                detail: one.Kind,
                version: one.ModifyIndex,
              })}
            />
          )}
        </Loaded>
      </Split>
    </Page>
  );
}
