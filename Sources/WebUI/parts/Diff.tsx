import { structuredPatch } from "diff";
import { useMemo } from "react";

/** Comparing takes quadratic time: beyond so many lines between the first and the last difference, all count as changed. */
const comparedLinesMax = 2000;
const context = 3;

function changes(before: string, after: string): string[] {
  const [old, fresh] = [before, after].map((text) => (text ? text.split("\n") : []));
  const shorter = Math.min(old.length, fresh.length);
  let [head, tail] = [0, 0];
  while (head < shorter && old[head] === fresh[head]) head++;
  while (head + tail < shorter && old[old.length - 1 - tail] === fresh[fresh.length - 1 - tail]) tail++;
  const [a, b] = [old, fresh].map((lines) =>
    lines.slice(Math.max(head - context, 0), lines.length - Math.max(tail - context, 0)),
  );
  if (!shorter || a.length + b.length > comparedLinesMax)
    return [...a.map((line) => `-${line}`), ...b.map((line) => `+${line}`)];
  const { hunks } = structuredPatch("", "", `${a.join("\n")}\n`, `${b.join("\n")}\n`, "", "", { context });
  return hunks.flatMap((hunk, place) => (place ? [" ⋯", ...hunk.lines] : hunk.lines));
}

/** Shows the characters that have no glyph, so that a change of one is seen. */
function visible(line: string): string {
  return line
    .replace(/ +(?=\r?$)/, (spaces) => "·".repeat(spaces.length))
    .replace(/[\p{Cc}\p{Cf}\u00a0\u2028\u2029]/gu, (character) => {
      if (character === "\t") return "⇥\t";
      const code = character.codePointAt(0) ?? 0;
      return code < 32 ? String.fromCharCode(0x2400 + code) : `⟨U+${code.toString(16).toUpperCase().padStart(4, "0")}⟩`;
    });
}

export function Diff({ before, after }: { before: string; after: string }): JSX.Element {
  const lines = useMemo(() => changes(before, after), [before, after]);
  if (!lines.length) return <p className="muted">The content does not change.</p>;
  return (
    <pre className="diff" tabIndex={0}>
      {lines.map((line, place) => {
        const Line = line[0] === "+" ? "ins" : line[0] === "-" ? "del" : "span";
        return (
          <Line key={place}>
            {line[0]} {visible(line.slice(1))}
          </Line>
        );
      })}
    </pre>
  );
}
