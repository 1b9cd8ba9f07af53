import { ReactNode } from "react";
import { Call, keepingManagement, url } from "../../data/agent";
import { tokenTitle } from "../../data/identity";
import { useEach, useLive } from "../../data/live";
import { Right } from "../../data/rights";
import { ACLToken } from "../../data/schema";
import { count, dotted } from "../../data/text";
import { IfAllowed } from "../../parts/Actions";
import { Creation, Editable, Kind } from "../../parts/Editable";
import { SearchedList, SearchedListProps } from "../../parts/SearchedList";
import { Loaded } from "../../parts/Loaded";
import { Split } from "../../parts/Page";
import { listQuery, page } from "../../shell/route";

export interface ListFilter<Stored> {
  control: ReactNode;
  keeps(stored: Stored): boolean;
  /** What the user should know about the filtered list. */
  note: ReactNode;
}

interface Description<Stored, Draft>
  extends Pick<
    Kind<Stored, Draft>,
    | "title"
    | "draft"
    | "text"
    | "View"
    | "Form"
    | "Dependents"
    | "review"
    | "protection"
    | "isPermanent"
    | "Actions"
    | "historyPage"
  > {
  /** As paths and commands have them. */
  singular: string;
  plural: string;
  /** The flag by which commands name one. */
  flag: string;
  id(stored: Stored): string;
  detail(stored: Stored): string;
  /** The heading of the column that has `detail`. */
  detailHeading: string;
  /** Whether it is listed after the others, because nobody manages it by hand. */
  isAutomatic?(stored: Stored): boolean;
  /** A hook for the last column of the list, and for the orders and the filter that go with it. */
  useColumn?(): {
    heading: string;
    aside(stored: Stored): string;
    orders: SearchedListProps<Stored>["orders"];
    filter: ListFilter<Stored>;
  };
  /** Shows the changes of one or, without an id, of all. */
  History?(props: { id?: string }): JSX.Element;
  /** A new one like it. */
  clone?(stored: Stored): Draft;
  body(draft: Draft): unknown;
  /** The flags with which the command line saves it. */
  flags?(draft: Draft, isNew: boolean): string[];
  occupied?(draft: Draft): string;
  initial: Draft;
  /** What they are for. */
  purpose: string;
}

export interface Collection {
  plural: string;
  list: Call;
  purpose: string;
  View(props: { id?: string; original?: string }): JSX.Element;
}

/** Tokens, policies, roles, auth methods and binding rules have the same routes and commands. */
export function collection<Stored, Draft>(about: Description<Stored, Draft>): Collection {
  const { singular, plural, purpose, id: idOf } = about;
  const call = (verb: string, id: string) => ({
    path: url`/v1/acl/${singular}/${id}`,
    cli: [`acl ${singular} ${verb}`, `-${about.flag}=${id}`],
  });
  const list = { path: `/v1/acl/${plural}`, cli: [`acl ${singular} list`] };
  const rank = (stored: Stored) => Number(about.isAutomatic?.(stored) ?? false);
  const kind: Kind<Stored, Draft> = {
    ...about,
    noun: singular.replace("-", " "),
    listPage: () => page("acls", plural),
    right: (): Right => ["acl"],
    save(draft, over) {
      const { path, cli } = over
        ? call("update", idOf(over))
        : { path: `/v1/acl/${singular}`, cli: [`acl ${singular} create`] };
      const saving: Call = {
        method: "PUT",
        path,
        body: about.body(draft),
        cli: about.flags && [...cli, ...about.flags(draft, !over)],
      };
      return over ? keepingManagement(saving) : saving;
    },
    page: (_, answer) => page("acls", plural, answer ? idOf(answer) : ""),
    remove: (stored) => keepingManagement({ method: "DELETE", ...call("delete", idOf(stored)) }),
    Actions: ({ stored }) => (
      <>
        {about.clone && (
          <a className="button" href={page("acls", plural, "create", idOf(stored))}>
            Clone
          </a>
        )}
        {about.Actions && <about.Actions stored={stored} />}
      </>
    ),
  };
  function Clone({ original }: { original: string }): JSX.Element {
    return (
      <Loaded live={useLive<Stored>(call("read", original).path, "rarely")}>
        {(stored) => <Creation kind={kind} initial={(stored && about.clone?.(stored)) ?? about.initial} />}
      </Loaded>
    );
  }
  function View({ id, original }: { id?: string; original?: string }): JSX.Element {
    const column = about.useColumn?.();
    const detail =
      id === "history" && about.History ? (
        <about.History key={original} id={original} />
      ) : id === "create" ? (
        original ? (
          <Clone key={original} original={original} />
        ) : (
          <Creation kind={kind} initial={about.initial} />
        )
      ) : (
        id && <Editable kind={kind} read={call("read", id)} />
      );
    return (
      <Split detail={detail}>
        <Loaded live={useLive<Stored[]>(list.path)}>
          {(all) => (
            <SearchedList
              label={plural.replace("-", " ")}
              columns={{ name: "Name", detail: about.detailHeading, ...(column && { aside: column.heading }) }}
              items={[...(all ?? [])].sort((a, b) => rank(a) - rank(b) || about.title(a).localeCompare(about.title(b)))}
              id={idOf}
              text={(one) => dotted(idOf(one), about.title(one), about.detail(one))}
              empty={
                <>
                  Create one here, or with <code>consul acl {singular} create</code>
                </>
              }
              filters={
                <>
                  {column?.filter.control}
                  {about.History && (
                    <a className="button" href={page("acls", plural, "history")}>
                      History
                    </a>
                  )}
                  <IfAllowed right={["acl"]}>
                    <a className="button" href={page("acls", plural, "create")}>
                      New {kind.noun}
                    </a>
                  </IfAllowed>
                </>
              }
              row={(one) => ({
                to: page("acls", plural, idOf(one)) + listQuery(),
                name: about.title(one),
                detail: about.detail(one),
                aside: column?.aside(one),
              })}
              orders={column?.orders}
              keeps={column?.filter.keeps}
            />
          )}
        </Loaded>
        {column?.filter.note}
      </Split>
    );
  }
  return { plural, list, purpose, View };
}

/** Names the tokens, roles or rules that some lists of the API hold. `paths` are by the noun of their elements. */
export function Users({ paths, fate }: { paths: Record<string, string>; fate: string }): JSX.Element {
  const live = useEach<{ Name?: string; Description?: string; AccessorID?: string; ID?: string }[]>(
    Object.values(paths),
  );
  return (
    <Loaded live={live}>
      {(lists) =>
        Object.entries(paths).map(([noun, path]) => {
          const names = (lists?.get(path) ?? []).map((one) =>
            one.AccessorID ? tokenTitle(one as ACLToken) : one.Name || one.Description || one.ID,
          );
          return (
            <p key={noun}>
              {count(names.length, noun)} {fate}
              {names.length > 0 && ": "}
              {names.slice(0, 20).join(", ")}
              {names.length > 20 ? ", …" : "."}
            </p>
          );
        })
      }
    </Loaded>
  );
}
