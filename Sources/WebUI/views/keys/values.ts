export const bytesOf = (encoded: string | null | undefined): Uint8Array =>
  Uint8Array.from(atob(encoded ?? ""), (character) => character.charCodeAt(0));

/** Undefined for a value that is not UTF-8. */
export function textOf(encoded: string | null | undefined): string | undefined {
  try {
    return new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytesOf(encoded));
  } catch {
    return undefined;
  }
}

/** What diffs show of a value. */
export const shownText = (encoded: string | null | undefined): string => textOf(encoded) ?? `(not text) ${encoded}`;

/** For diffs of several keys, which leave out most lines: each line names its key. */
export const labelledText = (label: string, encoded: string | null | undefined): string =>
  shownText(encoded)
    .split("\n")
    .map((line) => `${label}:${line && ` ${line}`}`)
    .join("\n");
