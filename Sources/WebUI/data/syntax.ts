import { loadAll, YAMLException } from "js-yaml";
import { reasonOf, send } from "./agent";
import { ParsedDraft } from "./schema";

const byExtension = new Map([
  ["json", "JSON"],
  ["yaml", "YAML"],
  ["yml", "YAML"],
  ["hcl", "HCL"],
  ["tf", "HCL"],
  ["nomad", "HCL"],
  ["toml", "TOML"],
  ["xml", "XML"],
  ["txt", "Text"],
]);

/** The language of a key's value, by its name or else by how one of its versions begins. */
export function languageOf(name: string, ...versions: string[]): string | undefined {
  const named = byExtension.get(/\.(\w+)$/.exec(name)?.[1].toLowerCase() ?? "");
  if (named) return named;
  if (versions.some((text) => /^\s*(\{\s*["}]|\[\s*["{\]])/.test(text))) return "JSON";
  if (versions.some((text) => /^---\r?\n/.test(text))) return "YAML";
  return versions.some((text) => /^\s*<\?xml/.test(text)) ? "XML" : undefined;
}

/** Asks the agent, whose parser is the one that counts. */
export async function parsed(syntax: "hcl" | "rules" | "config-entry", text: string): Promise<ParsedDraft> {
  const { value } = await send<ParsedDraft>({ method: "POST", path: `/v1/internal/ui/parse/${syntax}`, body: text });
  return value ?? { Warnings: [] };
}

/** Why a text is not valid in its language. TOML is not checked. */
export async function syntaxError(text: string, language?: string): Promise<string | undefined> {
  if (language === "HCL") return (await parsed("hcl", text)).Error;
  if (language === "XML")
    return new DOMParser().parseFromString(text, "text/xml").querySelector("parsererror div")?.textContent ?? undefined;
  try {
    if (language === "JSON") JSON.parse(text.replace(/^\ufeff/, ""));
    if (language === "YAML") loadAll(text);
  } catch (error) {
    // Programs define tags of their own.
    if (error instanceof YAMLException && error.reason.startsWith("unknown tag")) return undefined;
    return reasonOf(error).split("\n")[0];
  }
  return undefined;
}

/** Changes only the space between the tokens, so numbers keep their digits and members their order. Throws for invalid JSON. */
export function formattedJSON(text: string): string {
  JSON.parse(text);
  const lineEnd = text.includes("\r\n") ? "\r\n" : "\n";
  let depth = 0;
  const nextLine = (step: number) => {
    depth += step;
    return lineEnd + "  ".repeat(depth);
  };
  const formatted = text.replace(/"(?:[^"\\]|\\.)*"|\{\s*\}|\[\s*\]|[{}[\],:]|\s+/g, (token) => {
    if (token[0] === '"') return token;
    if (token === "{" || token === "[") return token + nextLine(1);
    if (token === "}" || token === "]") return nextLine(-1) + token;
    if (token === ",") return token + nextLine(0);
    return token === ":" ? ": " : token.replace(/\s/g, "");
  });
  return text.endsWith("\n") ? formatted + lineEnd : formatted;
}
