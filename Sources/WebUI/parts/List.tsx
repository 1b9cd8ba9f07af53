import { ReactNode, useEffect, useLayoutEffect, useRef, useState } from "react";

export interface Row {
  /** A row without a page of its own has none. */
  to?: string;
  name: string;
  state?: ReactNode;
  /** Why it is in that state, or what it is. */
  detail?: string;
  aside?: string;
  /** Whether it is open although the address does not name it. */
  isCurrent?: boolean;
  /** The row is marked for a moment when this changes. */
  version?: unknown;
  /** In a tree: how deep it lies, and for a folder whether it is open. */
  branch?: { depth: number; isOpen?: boolean; toggle?(): void };
}

const cells = ["name", "state", "detail", "aside"] as const;

export interface ListProps<Item> {
  label: string;
  /** The heading of each column that the rows have. */
  columns?: Partial<Record<(typeof cells)[number], string>>;
  items: Item[];
  id(item: Item): string;
  row(item: Item): Row;
  empty: ReactNode;
  /** Whether items are sorted by something that changes, such as health. */
  reorders?: boolean;
}

/** Rows that exist above and below those in sight. */
const margin = 12;
const scrollPositions = new Map<string, number>();

function RowView({ row }: { row: Row }): JSX.Element {
  const link = useRef<HTMLAnchorElement>(null);
  const shown = useRef(row.version);
  useEffect(() => {
    if (shown.current !== row.version) link.current?.animate([{ backgroundColor: "var(--tint)" }, {}], 2000);
    shown.current = row.version;
  }, [row.version]);
  const { branch } = row;
  return (
    <a
      ref={link}
      className={branch ? "row branch" : "row"}
      href={row.to}
      onClick={branch?.toggle}
      aria-expanded={branch?.isOpen}
      aria-current={row.isCurrent || row.to?.split("?")[0] === location.pathname || undefined}
      style={branch && { "--depth": branch.depth }}
    >
      <span className="name" title={row.name}>
        {row.name}
      </span>
      {row.state !== undefined && <span className="state">{row.state}</span>}
      {!branch && (
        <span className="why" title={row.detail}>
          {row.detail}
        </span>
      )}
      {row.aside !== undefined && (
        <span className="aside" title={row.aside}>
          {row.aside}
        </span>
      )}
    </a>
  );
}

/** A list of any length, of which only the rows in sight exist. */
export function List<Item>({ label, columns, items, id, row, empty, reorders }: ListProps<Item>): JSX.Element {
  const frame = useRef<HTMLDivElement>(null);
  const [view, setView] = useState({ first: 0, rowHeight: 40 });
  // Nothing moves under the pointer: while it is over the list, rows keep the places that they had.
  const [held, setHeld] = useState<Map<string, number>>();
  const place = (item: Item) => held?.get(id(item)) ?? Number.MAX_SAFE_INTEGER;
  const ordered = held ? [...items].sort((a, b) => place(a) - place(b)) : items;
  const [memory, isEmpty] = [label + location.search, !items.length];
  useLayoutEffect(() => {
    const element = frame.current;
    setHeld(undefined);
    if (!element) return;
    const measure = () => {
      const rowHeight = element.querySelector("li")?.offsetHeight || 40;
      scrollPositions.set(memory, element.scrollTop);
      setView({ first: Math.floor(element.scrollTop / rowHeight), rowHeight });
    };
    element.scrollTop = scrollPositions.get(memory) ?? 0;
    element.onscroll = measure;
    // React derives its own event from the element under the pointer, and misses it if an update has just removed that.
    element.onpointerleave = () => setHeld(undefined);
    const sizes = new ResizeObserver(measure);
    sizes.observe(element);
    return () => sizes.disconnect();
  }, [memory, isEmpty]);
  if (isEmpty) return <>{empty}</>;
  const length = Math.ceil(innerHeight / view.rowHeight) + 2 * margin;
  const start = Math.max(0, Math.min(view.first - margin, items.length - length));
  return (
    <div
      className="list"
      ref={frame}
      onPointerMove={() => reorders && !held && setHeld(new Map(items.map((item, place) => [id(item), place])))}
    >
      {columns && (
        <div className="headings" aria-hidden>
          {cells.map(
            (cell) =>
              cell in columns && (
                <span key={cell} className={cell === "detail" ? "why" : cell}>
                  {columns[cell]}
                </span>
              ),
          )}
        </div>
      )}
      <ul aria-label={label} style={{ height: items.length * view.rowHeight, paddingTop: start * view.rowHeight }}>
        {ordered.slice(start, start + length).map((item, offset) => (
          <li key={id(item)} aria-setsize={items.length} aria-posinset={start + offset + 1}>
            <RowView row={row(item)} />
          </li>
        ))}
      </ul>
    </div>
  );
}
