import { ReactNode, useMemo } from "react";
import { token, url } from "../data/agent";
import { Health } from "../data/records";
import { Right, useMissing } from "../data/rights";
import { matching } from "../data/text";
import { page, useParameter } from "../shell/route";
import { List, ListProps } from "./List";
import { LoginButton, Notice } from "./Loaded";

export function SearchField({ label, autoFocus }: { label: string; autoFocus?: boolean }): JSX.Element {
  const [search, setSearch] = useParameter("filter");
  return (
    <input
      type="search"
      aria-label={`Search ${label}`}
      placeholder={`Search ${label}   /`}
      spellCheck={false}
      autoFocus={autoFocus}
      value={search}
      onChange={({ target }) => setSearch(target.value)}
    />
  );
}

/** Switches a parameter of the address on and off. */
export function Toggle({ name, children }: { name: string; children: string }): JSX.Element {
  const [value, set] = useParameter(name);
  return (
    <button aria-pressed={!!value} onClick={() => set(value ? "" : "1")}>
      {children}
    </button>
  );
}

/** Chooses a parameter of the address. `options` has the titles by value; the first is for its absence. */
export function Selection({
  label,
  name,
  options,
}: {
  label: string;
  name: string;
  options: [string, string][];
}): JSX.Element {
  const [value, set] = useParameter(name);
  // A bookmark may combine several values.
  const all = options.some(([known]) => known === value) ? options : [...options, [value, value]];
  return (
    <select aria-label={label} value={value} onChange={({ target }) => set(target.value)}>
      {all.map(([value, title]) => (
        <option key={value} value={value}>
          {title}
        </option>
      ))}
    </select>
  );
}

interface EmptyProps {
  label: string;
  /** Whether there are items that the search or the filters leave out. */
  isNarrowed?: boolean;
  /** What a token must be able to read to see them all. */
  needs?: Right[];
  /** How to get the first one. */
  children?: ReactNode;
}

/** Nothing matches, nothing may be seen, or nothing is there. */
export function Empty({ label, isNarrowed, needs = [], children }: EmptyProps): JSX.Element | null {
  const [search] = useParameter("filter");
  const missing = useMissing("read", needs);
  if (isNarrowed)
    return (
      <Notice title={`No ${label} match`}>
        <a href={location.pathname}>Clear the search and filters</a>
        {search && (
          <>
            , or <a href={page("search") + url`?filter=${search}`}>search everything</a>
          </>
        )}
      </Notice>
    );
  if (!missing?.length) return <Notice title={`No ${label}`}>{missing && children}</Notice>;
  return (
    <Notice title={token.value ? `No ${label} that your token may read` : `No ${label} to be seen without a token`}>
      <p>
        To see them all, a token needs{" "}
        {missing.map(([resource, name], place) => (
          <span key={resource}>
            {place > 0 && " and "}
            <code>{resource}:read</code>
            {name && (
              <>
                {" "}
                on <code>{name}</code>
              </>
            )}
          </span>
        ))}
        .
      </p>
      <LoginButton />
    </Notice>
  );
}

export interface SearchedListProps<Item> extends ListProps<Item> {
  text(item: Item): string;
  needs?: Right[];
  /** Gives the list a filter by status. */
  health?(item: Item): Health;
  /** The test of further filters. */
  keeps?(item: Item): boolean;
  /** Their controls, and other buttons. */
  filters?: ReactNode;
  /** Further orders by their name in the address, each with the titles for ascending and descending. */
  orders?: Record<string, { titles: [string, string]; key(item: Item): number }>;
}

const statuses: [string, string][] = [
  ["", "Any status"],
  ["critical,warning", "Unhealthy"],
  ["critical", "Failing"],
  ["warning", "Warning"],
  ["maintenance", "In maintenance"],
  ["passing", "Passing"],
];
const collator = new Intl.Collator(undefined, { numeric: true });

/** A list whose search, filters and order are in the address, under the names that Consul's interface uses. */
export function SearchedList<Item>({
  items,
  text,
  needs,
  health,
  keeps,
  filters,
  orders = {},
  empty,
  ...list
}: SearchedListProps<Item>): JSX.Element {
  const [[search], [status], [unhealthy], [sort]] = [
    useParameter("filter"),
    useParameter("status"),
    useParameter("unhealthy"),
    useParameter("sort"),
  ];
  const wanted = (status || (unhealthy && "critical,warning")).split(",").filter(Boolean);
  const matches = useMemo(() => matching(items, search, text), [items, search, text]);
  const found = matches.filter(
    (item) => (!keeps || keeps(item)) && (!health || !wanted.length || wanted.includes(health(item))),
  );
  const [order, direction] = sort.split(":");
  const key = Object.keys(orders).includes(order) ? orders[order].key : undefined;
  if (key) found.sort((a, b) => key(a) - key(b));
  if (order === "Name") {
    const names = new Map(found.map((item) => [item, list.row(item).name]));
    found.sort((a, b) => collator.compare(names.get(a) ?? "", names.get(b) ?? ""));
  }
  if (direction === "desc") found.reverse();
  const choices = Object.entries({ Name: { titles: ["A to Z", "Z to A"] }, ...orders }).flatMap(
    ([name, { titles }]): [string, string][] => [
      [`${name}:asc`, titles[0]],
      [`${name}:desc`, titles[1]],
    ],
  );
  const isNarrowed = found.length < items.length;
  return (
    <>
      <div className="bar">
        <SearchField label={list.label} />
        {health && <Selection label="Status" name="status" options={statuses} />}
        <Selection
          label="Order"
          name="sort"
          options={[["", list.reorders ? "Worst first" : "Usual order"], ...choices]}
        />
        {filters}
        <span className="muted" role="status">
          {(isNarrowed || search) && `${found.length.toLocaleString()} found`}
        </span>
      </div>
      <List
        {...list}
        items={found}
        empty={
          <Empty label={list.label} isNarrowed={isNarrowed} needs={needs}>
            {empty}
          </Empty>
        }
      />
    </>
  );
}
