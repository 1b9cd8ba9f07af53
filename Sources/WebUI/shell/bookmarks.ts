/** The source and destination in the address that Consul's interface gives an intention; undefined for other texts. */
function intentionEnds(id = ""): string[] | undefined {
  const parts = id.split(":");
  if (![4, 6, 7].includes(parts.length)) return undefined;
  const destination = parts[parts.length - 1];
  // The sources of peers are in the destination's config entry only.
  if (parts.length === 7) return ["config", "service-intentions", destination];
  return ["intentions", "exact", destination, parts[parts.length / 2 - 1]];
}

/** The parts of the address at which this interface has a page of Consul's. Both begin with the datacenter. */
export function fromConsul(parts: string[], ownDatacenter: string): string[] {
  // Partitions begin with `_`, namespaces with `~`, and peers with `:`.
  const start = parts.findIndex((part) => !/^(_default$|~default$|:)/.test(part));
  const [datacenter = "", ...path] = start < 0 ? [] : parts.slice(start);
  const peer = parts
    .slice(0, start)
    .find((part) => part.startsWith(":"))
    ?.slice(1);
  if (datacenter === "settings" && !path.length) return [ownDatacenter, "overview"];
  const [place, name, tab, id] = path;
  const moved = (): string[] | undefined => {
    if (peer) return place === "services" && name ? ["peers", peer, name] : ["peers", peer];
    if (place === "routing-config" && name) return ["services", name, "routing"];
    if (place === "overview" && name === "server-status") return ["cluster"];
    if (place === "peers" && ["imported-services", "exported-services", "server-addresses"].includes(tab))
      return ["peers", name];
    if (place === "intentions" && path.length === 2) return intentionEnds(name);
    if (place !== "services" || tab !== "intentions" || !id) return undefined;
    return id === "create" ? ["intentions", "create", name] : (intentionEnds(id) ?? ["intentions", id]);
  };
  return [datacenter, ...(moved() ?? path)];
}
