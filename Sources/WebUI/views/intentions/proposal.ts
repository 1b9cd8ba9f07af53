import { hasNamespaces, namespace, partition, read, url } from "../../data/agent";
import { authored } from "../../data/text";

interface Named {
  Name: string;
  Namespace?: string;
  Partition?: string;
  Peer?: string;
  SamenessGroup?: string;
}

/** Reads `[[PARTITION/]NAMESPACE/]NAME`, as the API does. */
function parsedName(text: string): Named {
  if (!hasNamespaces) return { Name: text };
  const [Name, Namespace = namespace.value || "default", Partition = partition.value] = text.split("/").reverse();
  return { Name, Namespace, Partition };
}

/** The `service-intentions` entry of a destination with one source replaced by `fields` or, if those are null, removed. */
export async function proposalOf(
  sourceName: string,
  destinationName: string,
  fields: object | null,
): Promise<{ written?: object; deleted?: object }> {
  const [source, destination] = [sourceName, destinationName].map(parsedName);
  const place = hasNamespaces ? url`?ns=${destination.Namespace ?? ""}&partition=${destination.Partition ?? ""}` : "";
  const stored = await read<{ Sources: Named[] }>(url`/v1/config/service-intentions/${destination.Name}` + place);
  const isReplaced = (one: Named) =>
    one.Name === source.Name &&
    !one.Peer &&
    !one.SamenessGroup &&
    (one.Namespace || destination.Namespace) === source.Namespace &&
    (one.Partition || destination.Partition) === source.Partition;
  const others = stored?.Sources.filter((one) => !isReplaced(one)) ?? [];
  const Sources = fields ? [...others, { ...source, ...fields }] : others;
  const entry = { ...authored(stored ?? {}), Kind: "service-intentions", ...destination, Sources };
  return Sources.length ? { written: entry } : { deleted: entry };
}
