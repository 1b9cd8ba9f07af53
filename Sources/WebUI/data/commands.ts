import { agent, bodyText, Call, datacenter, hasACLs, isOtherPartition, located, namespace, partition } from "./agent";

export const quoted = (word: string) => (/^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`);

/** The token stays in the environment: these lines end up in chats and tickets. */
export function curlLine(call: Call): string {
  const body = bodyText(call);
  return [
    "curl",
    call.method && `-X ${call.method}`,
    hasACLs && '-H "X-Consul-Token: $CONSUL_HTTP_TOKEN"',
    body !== undefined && `--data-raw ${quoted(body)}`,
    quoted(location.origin + located(call.path)),
  ]
    .filter(Boolean)
    .join(" ");
}

/** A last argument of `-` reads the body of the call. */
export function consulLine(call: Call): string | undefined {
  if (!call.cli) return undefined;
  const [command, ...words] = call.cli;
  if (datacenter.value !== agent.datacenter) words.unshift(`-datacenter=${datacenter.value}`);
  const input = words[words.length - 1] === "-" ? `printf %s ${quoted(bodyText(call) ?? "")} | ` : "";
  // Not every command has a flag for it.
  const setting = ["", "default"].includes(namespace.value) ? "" : `CONSUL_NAMESPACE=${quoted(namespace.value)} `;
  const place = isOtherPartition(agent.partition) ? `CONSUL_PARTITION=${quoted(partition.value)} ` : "";
  return input + place + setting + ["consul", command, ...words.map(quoted)].join(" ");
}

/** Names as arguments, also those that look like flags. */
export const names = (...all: string[]): string[] => (all.some((name) => name.startsWith("-")) ? ["--", ...all] : all);
