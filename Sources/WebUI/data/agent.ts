import { remembered, Store } from "./store";

export const container = document.getElementById("app") as HTMLElement;

/** What the agent wrote into the page. */
const facts = container.dataset as Record<
  | "root"
  | "first"
  | "datacenter"
  | "node"
  | "version"
  | "release"
  | "acls"
  | "intentions"
  | "metrics"
  | "dashboard"
  | "namespaces"
  | "partition",
  string
>;

/** What a proxy puts before all paths of the agent, such as `/consul`. */
function findPrefix(): string {
  const path = location.pathname;
  const place = facts.first ? path.indexOf(facts.root + encodeURIComponent(facts.first)) : path.lastIndexOf(facts.root);
  return path.slice(0, Math.max(place < 0 ? path.indexOf(facts.root) : place, 0));
}

export const prefix = findPrefix();
export const agent = { ...facts, root: prefix + facts.root };
export const hasACLs = agent.acls === "true";
export const hasNamespaces = agent.namespaces === "true";

/** Why requests do not reach the agent. */
export interface Outage {
  since: Date;
  cause: "network" | "login" | "proxy";
  text: string;
}

export const token = remembered("token");
export const datacenter = new Store(agent.datacenter);
/** That of the address: `*` for all, and empty if it names none. */
export const namespace = new Store("");
/** That of the address, or else that of the agent. */
export const partition = new Store(agent.partition);
export const outage = new Store<Outage | undefined>(undefined);
/** Since when the datacenter is known to have no leader. */
export const leaderlessSince = new Store<Date | undefined>(undefined);
/** When a server last confirmed the oldest answer that the agent has given in place of the servers. */
export const lastGoodSince = new Store<Date | undefined>(undefined);
/** Counts the changes made from this page, so that what cannot wait for changes is read again. */
export const writes = new Store(0);

export interface Call {
  method?: "PUT" | "POST" | "DELETE";
  path: string;
  /** Sent as it is if it is a text, and as JSON otherwise. */
  body?: unknown;
  /** The same on the command line: the command, then its flags and arguments. */
  cli?: string[];
  /** The config entry that the call writes or deletes, for a preview of its effects. */
  proposal?(): Promise<{ written?: object; deleted?: object }>;
}

export class Failure extends Error {
  /** `status` is 0 where the request did not reach the agent. */
  constructor(
    readonly status: number,
    message: string,
  ) {
    super(message);
  }

  /** Consul's routes give status 500 to a refused write and to an interrupted one, so only the text tells them apart. */
  get mayHaveApplied(): boolean {
    if (this.status !== 500) return this.status < 400 || (this.status > 500 && this.status !== 507);
    return /leader|timeout|timed out|deadline|may not have been applied|shut(ting)? ?down|EOF|connection/i.test(
      this.message,
    );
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
export const isOwnDatacenter = (): boolean => datacenter.value === agent.datacenter;

/** The path as the browser has to ask for it. */
export function located(path: string): string {
  if (path.includes("/metrics-proxy/")) return prefix + path;
  let scoped = path;
  if (namespace.value && !/[?&]ns=/.test(path)) scoped = withQuery(scoped, url`ns=${namespace.value}`);
  if (namespace.value && !/[?&]partition=/.test(path)) scoped = withQuery(scoped, url`partition=${partition.value}`);
  return prefix + (isOwnDatacenter() ? scoped : withQuery(scoped, url`dc=${datacenter.value}`));
}

/** A count or a verdict, with the namespace that it is limited to. */
export const inNamespace = (text: string): string =>
  hasNamespaces && !["", "*"].includes(namespace.value) ? `${text} in namespace ${namespace.value}` : text;

/** Whether the address names one namespace other than the default. */
export const isInTeamNamespace = (): boolean => hasNamespaces && !["", "*", "default"].includes(namespace.value);

export const isOtherPartition = (name?: string): boolean => hasNamespaces && !!name && name !== partition.value;

/** A name as the current namespace writes it: `NAMESPACE/NAME` or `PARTITION/NAMESPACE/NAME` if it is of another. */
export function qualified(name: string, other?: string, itsPartition?: string): string {
  if (isOtherPartition(itsPartition)) return `${itsPartition}/${other || "default"}/${name}`;
  return !hasNamespaces || !other || other === namespace.value ? name : `${other}/${name}`;
}

export const bodyText = (call: Call): string | undefined =>
  typeof call.body === "string" ? call.body : JSON.stringify(call.body);
export const reasonOf = (error: unknown): string => (error instanceof Error ? error.message : String(error));

function obstructed(cause: Outage["cause"], text: string): Failure {
  if (outage.value?.text !== text) outage.set({ since: outage.value?.since ?? new Date(), cause, text });
  return new Failure(0, text);
}

/** The failure for a response that does not come from the agent's API, but from whatever stands before it. */
function foreignAnswer(response: Response, path: string): Failure | undefined {
  if (response.type === "opaqueredirect") {
    // The agent redirects odd paths to clean ones, which name something else.
    if (/\/\/|\/\.\.?(\/|$)/.test(decodeURIComponent(path.split("?")[0])))
      return new Failure(400, "This name cannot be part of a URL.");
    return obstructed("login", "A proxy asks you to sign in again.");
  }
  const { status, headers } = response;
  const type = headers.get("Content-Type") ?? "";
  if (headers.has("X-Consul-Default-Acl-Policy") || (response.ok && type.includes("json"))) return undefined;
  if (status === 404 && headers.has("X-Content-Type-Options") && type.startsWith("text/plain")) {
    return new Failure(501, `This agent does not have ${path.split("?")[0]}.`);
  }
  if (status === 404)
    return obstructed("proxy", `Nothing serves the API at ${prefix}/v1/. The proxy has to pass it on to the agent.`);
  if (response.ok || [401, 407].includes(status) || (status === 403 && type.includes("html"))) {
    return obstructed("login", "A proxy asks you to sign in again.");
  }
  // The agent refuses some requests in plain text before they reach its API.
  if (type.startsWith("text/plain") && ![502, 504].includes(status)) return undefined;
  return obstructed("proxy", `A proxy answers with ${status} instead of the agent.`);
}

/** Sends a request, and returns once the head of the agent's response is there. */
export async function begin(call: Call, signal?: AbortSignal, secret = token.value): Promise<Response> {
  const needsStale = !call.method && leaderlessSince.value && !/[?&]stale\b|\/metrics-proxy\//.test(call.path);
  const response = await fetch(located(needsStale ? withQuery(call.path, "stale") : call.path), {
    method: call.method,
    body: bodyText(call),
    headers: secret ? { "X-Consul-Token": secret } : {},
    signal,
    cache: "no-store",
    redirect: "manual",
  }).catch(() => Promise.reject(unreachable(signal)));
  const failure = foreignAnswer(response, call.path);
  if (failure) throw failure;
  outage.set(undefined);
  noteLastGood(response.headers);
  return response;
}

function noteLastGood(headers: Headers): void {
  const age = headers.get("X-Consul-Last-Good-Age");
  if (age === null) {
    if (headers.get("X-Consul-Knownleader") === "true") lastGoodSince.set(undefined);
    return;
  }
  const time = Date.now() - Number(age) * 1000;
  // Ages are whole seconds, so the same answer gives times that differ by less than two.
  if (time < (lastGoodSince.value?.getTime() ?? Infinity) - 2000) lastGoodSince.set(new Date(time));
}

function unreachable(signal?: AbortSignal): Failure {
  const text = "The agent does not answer.";
  return signal?.aborted ? new Failure(0, text) : obstructed("network", text);
}

/** Numbers have 53 bits here. Larger integers keep their digits when they are written again. */
export function parseExactly(text: string): unknown {
  const { rawJSON } = JSON as { rawJSON?(digits: string): unknown };
  if (!rawJSON || !/[:,[]\s*-?\d{16}/.test(text)) return JSON.parse(text);
  return JSON.parse(text, (_, value, context?: { source?: string }) =>
    context?.source && Number.isInteger(value) && !Number.isSafeInteger(value) ? rawJSON(context.source) : value,
  );
}

/** The flags of keys have 64 bits, which locks use. Large ones become texts. */
export const parseKeys = (text: string): unknown =>
  JSON.parse(text.replace(/([{,]\s*"[Ff]lags":\s*)(\d{16,})/g, '$1"$2"'));

/** A transaction that fails answers in JSON. */
function complaint(text: string): string {
  if (!/^{\s*"Results"/.test(text)) return text;
  return (JSON.parse(text) as { Errors: { What: string }[] }).Errors.map(({ What }) => What).join("\n");
}

export async function send<Value>(call: Call, signal?: AbortSignal, secret = token.value): Promise<Answer<Value>> {
  const response = await begin(call, signal, secret);
  const text = await response.text().catch(() => Promise.reject(unreachable(signal)));
  const isAbsent =
    response.status === 404 ||
    (response.status === 403 && text.startsWith("token does not exist") && !call.path.includes("/self"));
  if (!response.ok && (call.method || !isAbsent))
    throw new Failure(response.status, complaint(text) || response.statusText);
  const parse = call.path.startsWith("/v1/kv")
    ? parseKeys
    : call.path.startsWith("/v1/config/")
      ? parseExactly
      : JSON.parse;
  return {
    value: response.ok && text ? (parse(text) as Value) : null,
    index: Number(response.headers.get("X-Consul-Index")),
    isFiltered: response.headers.has("X-Consul-Results-Filtered-By-Acls"),
  };
}

/** Reads once. Null for what does not exist. */
export const read = async <Value>(path: string): Promise<Value | null> => (await send<Value>({ path })).value;

const keepManagement = "keep-management";

/** The same call, which the servers refuse if it takes away the last management token. */
export const keepingManagement = (call: Call): Call => ({ ...call, path: withQuery(call.path, keepManagement) });

/** Repeats such a refused call without its condition, if the user insists in writing. */
async function sendOrInsist<Value>(call: Call): Promise<Answer<Value>> {
  try {
    return await send<Value>(call);
  } catch (error) {
    if (!(error instanceof Failure && error.status === 409 && call.path.endsWith(keepManagement))) throw error;
    const reason = "No lasting management token would be left, and only a reset of the ACL bootstrap could create one.";
    if (prompt(`${reason} To do it anyway, type: allow lockout`)?.trim() !== "allow lockout")
      throw new Failure(409, `${reason} Create another one first.`);
    return send<Value>({ ...call, path: call.path.slice(0, -keepManagement.length - 1) });
  }
}

/** Makes a change. One whose compare-and-set fails is an error. */
export async function write<Value>(call: Call): Promise<Value | null> {
  const { value } = await sendOrInsist<Value | false>(call);
  writes.set(writes.value + 1);
  if (value === false) throw new Failure(409, "Somebody else changed this a moment ago. Nothing was changed.");
  return value;
}
