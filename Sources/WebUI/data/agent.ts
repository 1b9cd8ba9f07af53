import { remembered, Store } from "./store";

export const container = document.getElementById("app") as HTMLElement;

/** What the agent wrote into the page. */
export const agent = container.dataset as Record<
  "root" | "datacenter" | "node" | "version" | "acls" | "intentions" | "metrics" | "dashboard",
  string
>;
export const hasACLs = agent.acls === "true";

export const token = remembered("token");
export const datacenter = new Store(agent.datacenter);
/** Since when the agent has not answered. */
export const goneSince = new Store<Date | undefined>(undefined);
/** Counts the changes made from this page, so that what cannot wait for changes is read again. */
export const writes = new Store(0);

export interface Call {
  method?: "PUT" | "POST" | "DELETE";
  path: string;
  /** Sent as it is if it is a text, and as JSON otherwise. */
  body?: unknown;
  /** The same on the command line: the command, then its flags and arguments. */
  cli?: string[];
}

export class Failure extends Error {
  /** `status` is 0 where the agent did not answer. */
  constructor(
    readonly status: number,
    message: string,
  ) {
    super(message);
  }
}

export interface Answer<Value> {
  /** Null for what does not exist. */
  value: Value | null;
  index: number;
  isFiltered: boolean;
}

/** A path whose variable parts are escaped. */
export function url(texts: TemplateStringsArray, ...values: (string | number)[]): string {
  return texts.reduce((all, text, place) => all + encodeURIComponent(values[place - 1]) + text);
}

export const withQuery = (path: string, query: string): string => `${path}${path.includes("?") ? "&" : "?"}${query}`;
export const inDatacenter = (path: string): string =>
  datacenter.value === agent.datacenter || path.includes("/metrics-proxy/")
    ? path
    : withQuery(path, url`dc=${datacenter.value}`);
export const bodyText = (call: Call): string | undefined =>
  typeof call.body === "string" ? call.body : JSON.stringify(call.body);
export const reasonOf = (error: unknown): string => (error instanceof Error ? error.message : String(error));

/** The flags of keys have 64 bits, which locks use and numbers here would round. */
const withExactFlags = (text: string) => text.replace(/([{,]\s*"Flags":\s*)(\d{16,})/g, '$1"$2"');

export async function send<Value>(call: Call, signal?: AbortSignal, secret = token.value): Promise<Answer<Value>> {
  const headers = new Headers(secret ? { "X-Consul-Token": secret } : {});
  let response: Response, text: string;
  try {
    // The agent redirects odd paths to clean ones, which name something else.
    response = await fetch(inDatacenter(call.path), {
      method: call.method,
      body: bodyText(call),
      headers,
      signal,
      cache: "no-store",
      redirect: "manual",
    });
    text = await response.text();
  } catch {
    if (!signal?.aborted) goneSince.set(goneSince.value ?? new Date());
    throw new Failure(0, "The agent does not answer.");
  }
  goneSince.set(undefined);
  if (response.type === "opaqueredirect") throw new Failure(400, "This name cannot be part of a URL.");
  const isAbsent =
    response.status === 404 ||
    (response.status === 403 && text.startsWith("token does not exist") && !call.path.includes("/self"));
  if (!response.ok && (call.method || !isAbsent)) throw new Failure(response.status, text || response.statusText);
  return {
    value: response.ok && text ? JSON.parse(call.path.startsWith("/v1/kv/") ? withExactFlags(text) : text) : null,
    index: Number(response.headers.get("X-Consul-Index")),
    isFiltered: response.headers.has("X-Consul-Results-Filtered-By-Acls"),
  };
}

/** Makes a change. One whose compare-and-set fails is an error. */
export async function write<Value>(call: Call): Promise<Value | null> {
  const { value } = await send<Value | false>(call);
  writes.set(writes.value + 1);
  if (value === false) throw new Failure(409, "Somebody else changed this a moment ago. Nothing was changed.");
  return value;
}
