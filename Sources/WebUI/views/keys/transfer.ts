// Copies, moves, exports and imports of keys, as transactions with compare-and-set.

import { Call, parseKeys } from "../../data/agent";
import { StoredKey } from "../../data/records";
import { count, dotted, listed } from "../../data/text";
import { Step } from "../../parts/Review";
import { labelledText } from "./values";

export type Pair = Pick<StoredKey, "Key" | "Value" | "Flags">;

/** What happens to one key. It is never split between transactions. */
interface KeyWrite {
  operations: object[];
  before: string;
  after: string;
}

/** Consul's servers take 64 operations and 512 KiB in one transaction. */
const operationsMax = 64;
const bytesMax = 500_000;

/** JSON in which flags are numbers again, however large. */
const withNumericFlags = (text: string) => text.replace(/([{,]\s*"[Ff]lags":\s*)"(\d+)"/g, "$1$2");
const setting = ({ Key, Value, Flags }: Pair, Index: number) => ({
  KV: { Verb: "cas", Key, Value: Value ?? "", Flags, Index },
});

function transactions(writes: KeyWrite[]): Step[] {
  const batches: KeyWrite[][] = [];
  let [operations, bytes] = [operationsMax, 0];
  for (const write of writes) {
    const size = new Blob([JSON.stringify(write.operations)]).size;
    if (operations + write.operations.length > operationsMax || bytes + size > bytesMax) {
      batches.push([]);
      operations = 0;
      bytes = 0;
    }
    batches[batches.length - 1].push(write);
    operations += write.operations.length;
    bytes += size;
  }
  return batches.map((batch, place) => {
    const call: Call = {
      method: "PUT",
      path: "/v1/txn",
      body: withNumericFlags(JSON.stringify(batch.flatMap((write) => write.operations))),
    };
    const [before, after] = (["before", "after"] as const).map((side) =>
      batch
        .map((write) => write[side])
        .filter(Boolean)
        .join("\n"),
    );
    return {
      title: dotted(batches.length > 1 && `Transaction ${place + 1} of ${batches.length}`, count(batch.length, "key")),
      before,
      after,
      call,
    };
  });
}

/** Throws unless every key can be copied or moved as it is. `taken` are the keys at the destination. */
export function relocation(keys: StoredKey[], from: string, to: string, taken: string[], moves: boolean): Step[] {
  const renamed = ({ Key }: StoredKey) => to + Key.slice(from.length);
  const existing = new Set(taken);
  const refusals: [string, StoredKey[]][] = [
    ["There is a key with the new name of", keys.filter((key) => existing.has(renamed(key)))],
    ["A session has locked", keys.filter((key) => moves && key.Session)],
    ["The new keys would not expire, unlike", keys.filter((key) => key.ExpirationTime)],
    ["Only the command line can handle the names that are not UTF-8:", keys.filter((key) => key.KeyBase64)],
  ];
  for (const [text, some] of refusals)
    if (some.length) throw new Error(`${text} ${listed(some.map(({ Key }) => Key))}.`);
  return transactions(
    keys.map((key) => ({
      operations: [
        setting({ ...key, Key: renamed(key) }, 0),
        ...(moves ? [{ KV: { Verb: "delete-cas", Key: key.Key, Index: key.ModifyIndex } }] : []),
      ],
      before: moves ? key.Key : "",
      after: renamed(key),
    })),
  );
}

/** The format of `consul kv export`. */
export function exported(keys: StoredKey[]): string {
  const entries = keys.map(({ Key, KeyBase64, Flags, Value }) => ({
    key: Key,
    KeyBase64,
    flags: Flags,
    value: Value ?? "",
  }));
  return `${withNumericFlags(JSON.stringify(entries, null, "\t"))}\n`;
}

/** All entries of an export, or of the API's answer; throws if one is invalid. */
export function parsedExport(text: string, prefix: string): Pair[] {
  const entries = parseKeys(text.replace(/^\ufeff/, ""));
  if (!Array.isArray(entries)) throw new Error("An export is a list of entries with key, flags and value.");
  const seen = new Set<string>();
  return entries.map((entry, place) => {
    const members = new Map(Object.entries(entry ?? {}).map(([name, value]) => [name.toLowerCase(), value]));
    const [key, value, flags] = [members.get("key"), members.get("value") ?? "", members.get("flags") ?? 0];
    const refused = (reason: string) => new Error(`Entry ${place + 1} ${reason}. Nothing was imported.`);
    if (typeof key !== "string" || !key || key.startsWith("/")) throw refused("has no valid key");
    if (members.has("keybase64")) throw refused("has a key that is not UTF-8, which only consul kv import can write");
    if (!members.has("value")) throw refused(`(${key}) has no value`);
    if (typeof value !== "string" || value.length % 4 || !/^[A-Za-z0-9+/]*={0,2}$/.test(value))
      throw refused(`(${key}) has a value that is not base64`);
    if (!/^\d+$/.test(String(flags))) throw refused(`(${key}) has invalid flags`);
    if (seen.has(key)) throw refused(`repeats the key ${key}`);
    seen.add(key);
    return { Key: prefix + key, Value: value, Flags: flags as number | string };
  });
}

/** Writes the pairs that differ from the stored keys. */
export function importation(pairs: Pair[], stored: StoredKey[]): Step[] {
  const existing = new Map(stored.map((key) => [key.Key, key]));
  const shown = ({ Key, Flags, Value }: Pair) => labelledText(Flags ? `${Key} (flags ${Flags})` : Key, Value);
  return transactions(
    pairs.flatMap((pair) => {
      const old = existing.get(pair.Key);
      if (old && shown(old) === shown(pair)) return [];
      return { operations: [setting(pair, old?.ModifyIndex ?? 0)], before: old ? shown(old) : "", after: shown(pair) };
    }),
  );
}
