import { useEffect, useState } from "react";
import { useEach, useLive } from "../../data/live";
import { matching } from "../../data/text";
import { List } from "../../parts/List";
import { Empty, SearchField, Toggle } from "../../parts/SearchedList";
import { Loaded } from "../../parts/Loaded";
import { listQuery, useParameter } from "../../shell/route";
import { folderPage, keyPage, keyPath } from "./paths";

const listing = (folder: string) => `${keyPath(folder)}?keys&separator=/&stale`;
/** `a/` and `a/b/` for `a/b/c`. */
const foldersOf = (key: string) => [...key.matchAll(/\//g)].map(({ index = 0 }) => key.slice(0, index + 1));
const above = (key: string) => foldersOf(key.slice(0, -1));

/** Reads only the folders that are open, unless all keys are searched or shown. */
export function Tree({ selected }: { selected: string }): JSX.Element {
  const [[search], [expanded]] = [useParameter("filter"), useParameter("expanded")];
  const showsAll = !!(search || expanded);
  const [open, setOpen] = useState(() => new Set(foldersOf(selected)));
  useEffect(() => setOpen((before) => new Set([...before, ...above(selected)])), [selected]);
  const whole = useLive<string[]>(showsAll ? "/v1/kv/?keys&stale" : listing(""));
  // A token that may not list the top may still list the folder that the address names.
  const [first] = useState(foldersOf(selected).pop());
  const root = whole.failure?.status === 403 && !showsAll ? first : undefined;
  const part = useLive<string[]>(root && listing(root));
  const top = root ? part : whole;
  const folders = useEach<string[]>(showsAll ? [] : [...open].map(listing), top.index).value;
  const below = (folder: string, keys?: string[] | null): string[] =>
    (keys ?? [])
      .filter((key) => key !== folder)
      .flatMap((key) => [key, ...(open.has(key) ? below(key, folders?.get(listing(key))) : [])]);
  const rows = showsAll
    ? [...new Set(matching(top.value ?? [], search, (key) => key).flatMap((key) => [...foldersOf(key), key]))]
    : below(root ?? "", top.value);
  const toggle = (folder: string) =>
    setOpen(new Set(open.has(folder) ? [...open].filter((key) => !key.startsWith(folder)) : [...open, folder]));
  return (
    <>
      <div className="bar">
        <SearchField label="keys" />
        <Toggle name="expanded">Expand all</Toggle>
      </div>
      <Loaded live={top}>
        {() => (
          <List
            label="keys"
            items={rows}
            id={(key) => key}
            empty={
              <Empty label="keys" isNarrowed={!!search && !!top.value?.length} needs={[["key"]]}>
                Create one, or run <code>consul kv put config/color blue</code>
              </Empty>
            }
            row={(key) => {
              const [parents, isFolder] = [above(key), key.endsWith("/")];
              return {
                to: (isFolder ? folderPage(key) : keyPage(key)) + listQuery(),
                name: key.slice(parents[parents.length - 1]?.length),
                branch: {
                  depth: parents.length,
                  ...(isFolder && { isOpen: showsAll || open.has(key), toggle: () => toggle(key) }),
                },
              };
            }}
          />
        )}
      </Loaded>
    </>
  );
}
