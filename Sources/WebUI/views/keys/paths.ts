import { Call } from "../../data/agent";
import { names } from "../../data/commands";
import { page } from "../../shell/route";

/** Browsers resolve `.` and `..` in a path, so a key with such parts goes as one part. */
const parts = (key: string) => (/(^|\/)\.\.?(\/|$)/.test(key) ? [key] : key.split("/"));

export const keyPath = (key: string, route = "kv"): string =>
  `/v1/${route}/${parts(key).map(encodeURIComponent).join("/")}`;
export const keyPage = (key: string): string => page("kv", ...parts(key), "edit");
export const folderPage = (folder: string, action = ""): string =>
  page("kv", ...(folder ? parts(folder.slice(0, -1)) : []), action);
export const readKey = (key: string): Call => ({ path: keyPath(key), cli: ["kv get", ...names(key)] });

/** A key, or a folder with all that is below it. */
export interface Selection {
  name: string;
  isFolder: boolean;
}

export function selectionPage(
  { name, isFolder }: Selection,
  view?: "history" | "rename" | "duplicate" | "import",
): string {
  return (isFolder ? folderPage(name) : keyPage(name)) + (view ? `?view=${view}` : "");
}
