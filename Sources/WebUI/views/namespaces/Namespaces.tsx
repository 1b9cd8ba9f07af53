import { Call } from "../../data/agent";
import { useLive } from "../../data/live";
import { Right } from "../../data/rights";
import { count, dotted } from "../../data/text";
import { IfAllowed } from "../../parts/Actions";
import { Creation, Editable, Kind } from "../../parts/Editable";
import { Loaded } from "../../parts/Loaded";
import { Page, Split } from "../../parts/Page";
import { SearchedList } from "../../parts/SearchedList";
import { listQuery, page } from "../../shell/route";
import { holdings, QuotaStatus, Tenant } from "./budget";
import { namespaceDraft, namespaceKind, namespaceRight, readNamespace } from "./namespace";
import { partitionDraft, partitionKind, readPartition } from "./partition";

/** The path of the form has an underscore, which no name has. */
const creation = "_create";

export function Namespaces({ path: [name] }: { path: string[] }): JSX.Element {
  return (
    <Tenants
      title="Namespaces"
      kind={namespaceKind}
      blank={namespaceDraft({ Name: "" })}
      read={readNamespace}
      right={namespaceRight()}
      name={name}
      empty="A namespace gives a team its own services, keys, tokens and mesh rules."
    />
  );
}

export function Partitions({ path: [name] }: { path: string[] }): JSX.Element {
  return (
    <Tenants
      title="Partitions"
      kind={partitionKind}
      blank={partitionDraft({ Name: "" })}
      read={readPartition}
      right={["operator"]}
      name={name}
      empty="A partition gives a network its own nodes, namespaces and administrators."
    />
  );
}

interface Props<Stored, Draft> {
  title: string;
  kind: Kind<Stored, Draft>;
  blank: Draft;
  read(name: string): Call;
  /** The permission that creating a namespace or partition needs. */
  right: Right;
  /** The name of the open namespace or partition. */
  name?: string;
  empty: string;
}

function Tenants<Stored extends Tenant, Draft>(props: Props<Stored, Draft>): JSX.Element {
  const { title, kind, blank, read, right, name, empty } = props;
  const plural = `${kind.noun}s`;
  const list = { path: `/v1/${plural}`, cli: [`${kind.noun} list`] };
  const live = useLive<Stored[]>(list.path);
  const detail =
    name === creation ? <Creation kind={kind} initial={blank} /> : name && <Editable kind={kind} read={read(name)} />;
  return (
    <Page
      title={title}
      summary={live.value && count(live.value.length, kind.noun)}
      call={list}
      actions={
        <IfAllowed right={right}>
          <a className="button" href={page(plural, creation)}>
            New {kind.noun}
          </a>
        </IfAllowed>
      }
    >
      <Split detail={detail}>
        <Loaded live={live}>
          {(all) => (
            <SearchedList
              label={plural}
              columns={{ name: "Name", state: "Quotas", detail: "Description", aside: "Contents" }}
              items={all ?? []}
              id={({ Name }) => Name}
              text={({ Name, Description }) => dotted(Name, Description)}
              needs={[["operator"]]}
              empty={empty}
              row={(one) => ({
                to: page(plural, one.Name) + listQuery(),
                name: one.Name,
                state: <QuotaStatus of={one} />,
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
