export const count = (number: number, one: string, many = `${one}s`): string =>
  `${number.toLocaleString()} ${number === 1 ? one : many}`;
export const dotted = (...parts: (string | number | false | null | undefined)[]): string =>
  parts.filter(Boolean).join(" · ");
export const json = (value: unknown): string => JSON.stringify(value, null, 2);
export const moment = (time?: string): string | undefined => time && new Date(time).toLocaleString();
export const hostPort = (host: string, port?: number): string =>
  port ? `${host.includes(":") ? `[${host}]` : host}:${port}` : host;

/** A record without the fields that the servers keep. */
export function authored<Value extends object>(record: Value): Value {
  const kept = Object.entries(record).filter(([name]) => !["CreateIndex", "ModifyIndex", "Hash"].includes(name));
  return Object.fromEntries(kept) as Value;
}

/** The items in whose text every word of the search occurs. */
export function matching<Item>(items: Item[], search: string, text: (item: Item) => string): Item[] {
  const words = search.toLowerCase().split(/\s+/).filter(Boolean);
  if (!words.length) return items;
  return items.filter((item) => {
    const all = text(item).toLowerCase();
    return words.every((word) => all.includes(word));
  });
}

/** The time of day, and the date unless it is today. */
export function clock(time: string | number | Date, second?: "2-digit"): string {
  const date = new Date(time);
  const day = date.toDateString() === new Date().toDateString() ? {} : ({ month: "short", day: "numeric" } as const);
  return date.toLocaleString(undefined, { ...day, hour: "2-digit", minute: "2-digit", second, hourCycle: "h23" });
}

export const exactClock = (time: string | number | Date): string => clock(time, "2-digit");

/** A length of time in its largest fitting unit, such as "40 s" or "3 h". */
export function duration(milliseconds: number): string {
  const seconds = Math.max(Math.round(milliseconds / 1000), 0);
  if (seconds < 1) return "<1 s";
  if (seconds < 120) return `${seconds} s`;
  if (seconds < 2 * 3600) return `${Math.round(seconds / 60)} min`;
  return seconds < 2 * 86400 ? `${Math.round(seconds / 3600)} h` : `${Math.round(seconds / 86400)} days`;
}

export const since = (time?: string | Date): string | undefined => time && `since ${clock(time)}`;

/** The first few, and how many more there are. */
export const listed = (names: string[], shownMax = 8): string =>
  names.slice(0, shownMax).join(", ") + (names.length > shownMax ? ` and ${names.length - shownMax} more` : "");
