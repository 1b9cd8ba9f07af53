import { Call, parseExactly, url } from "../../data/agent";
import { useEach } from "../../data/live";
import { Right } from "../../data/rights";
import { parsed } from "../../data/syntax";
import { authored, json } from "../../data/text";
import { Code } from "../../parts/Code";
import { Kind } from "../../parts/Editable";
import { Choice } from "../../parts/Form";
import { Step } from "../../parts/Review";
import { page } from "../../shell/route";

export interface Entry {
  Kind: string;
  Name?: string;
  ModifyIndex?: number;
  Status?: unknown;
}

/** What a new entry of each kind begins with. */
const templates: Record<string, object> = {
  "service-defaults": { Protocol: "http" },
  "service-router": { Routes: [{ Match: { HTTP: { PathPrefix: "/" } }, Destination: { Service: "" } }] },
  "service-splitter": {
    Splits: [
      { Weight: 90, ServiceSubset: "v1" },
      { Weight: 10, ServiceSubset: "v2" },
    ],
  },
  "service-resolver": { Subsets: { v1: { Filter: "Service.Meta.version == v1" } } },
  "service-intentions": { Sources: [{ Name: "", Action: "allow" }] },
  "proxy-defaults": { Name: "global", Config: { protocol: "http" } },
  mesh: { Name: undefined, TransparentProxy: { MeshDestinationsOnly: false } },
  "api-gateway": { Listeners: [{ Name: "http", Port: 8080, Protocol: "http" }] },
  "http-route": { Parents: [{ Kind: "api-gateway", Name: "" }], Rules: [{ Services: [{ Name: "" }] }] },
  "tcp-route": { Parents: [{ Kind: "api-gateway", Name: "" }], Services: [{ Name: "" }] },
  "ingress-gateway": { Listeners: [{ Port: 8080, Protocol: "http", Services: [{ Name: "" }] }] },
  "terminating-gateway": { Services: [{ Name: "" }] },
  "inline-certificate": { Certificate: "", PrivateKey: "" },
  "file-system-certificate": { Certificate: "", PrivateKey: "" },
  "jwt-provider": { Issuer: "", JSONWebKeySet: { Remote: { URI: "" } } },
  "sameness-group": { Name: "", IncludeLocal: true, DefaultForFailover: true, Members: [{ Peer: "" }] },
  "exported-services": { Name: "default", Services: [{ Name: "", Consumers: [{ Peer: "" }] }] },
};

export const kindPaths = Object.keys(templates).map((kind) => `/v1/config/${kind}?stale`);
export const template = (kind: string): { kind: string; text: string } => ({
  kind,
  text: json({ Kind: kind, Name: "", ...templates[kind] }),
});
export const nameOf = (entry: Entry): string => entry.Name ?? entry.Kind;
export const readEntry = (kind: string, name: string): Call => ({
  path: url`/v1/config/${kind}/${name}`,
  cli: ["config read", `-kind=${kind}`, `-name=${name}`],
});

const title = (entry: Entry) => `${entry.Kind}/${nameOf(entry)}`;
const path = (entry: Entry) => readEntry(entry.Kind, nameOf(entry)).path;

const isJSON = (text: string) => /^\s*\{/.test(text);
const editableText = (stored: object) => json({ ...authored(stored), Status: undefined });

function writing(text: string, index: number): Call {
  return {
    method: "PUT",
    path: `/v1/config?cas=${index}`,
    body: text,
    cli: ["config write", "-cas", `-modify-index=${index}`, "-"],
    proposal: async () => ({ written: parseExactly(text) as object }),
  };
}

/** The step that changes some fields of an entry, or creates it with them; none if they are as wanted. */
export function entryStep(
  Kind: string,
  Name: string,
  stored: Pick<Entry, "ModifyIndex"> | null,
  fields: object,
): Step[] {
  const [before, after] = [
    stored ? editableText(stored) : "",
    editableText({ ...(stored ?? { Kind, Name }), ...fields }),
  ];
  return before === after
    ? []
    : [{ title: `${Kind}/${Name}`, before, after, call: writing(after, stored?.ModifyIndex ?? 0) }];
}

function Dependents({ stored }: { stored: Entry }): JSX.Element {
  const others = [...(useEach<Entry[]>(kindPaths).value?.values() ?? [])]
    .flatMap((list) => list ?? [])
    .filter(
      (other) => title(other) !== title(stored) && JSON.stringify(other).includes(`:${JSON.stringify(nameOf(stored))}`),
    );
  return (
    <>
      Proxies apply the change immediately. The servers reject it if another entry would become invalid.
      {others.length > 0 && (
        <p>
          These entries also name {nameOf(stored)}: {others.map(title).join(", ")}.
        </p>
      )}
    </>
  );
}

export const entry: Kind<Entry, { kind: string; text: string }> = {
  noun: "config entry",
  listPage: () => page("config"),
  title,
  right: ({ Kind, Name }): Right =>
    Kind === "service-intentions" ? ["intention", Name] : Kind.startsWith("service-") ? ["service", Name] : ["mesh"],
  draft: (stored) => ({ kind: stored.Kind, text: editableText(stored) }),
  text: ({ text }) => text,
  async convert(draft) {
    if (isJSON(draft.text)) return draft;
    const { Error: problem, JSON: text = "" } = await parsed("config-entry", draft.text);
    if (problem) throw new Error(problem);
    return { ...draft, text: editableText(parseExactly(text) as object) };
  },
  review: async (draft) => (draft ? (await parsed("config-entry", draft.text)).Warnings : []),
  save({ text }, over) {
    const written: Entry = JSON.parse(text);
    if (!written?.Kind || !nameOf(written)) throw new Error("An entry needs a Kind and a Name.");
    if (over && title(written) !== title(over))
      throw new Error("Kind and Name cannot change. Create another entry instead.");
    return writing(text, over?.ModifyIndex ?? 0);
  },
  occupied: ({ text }) => path(JSON.parse(text)),
  page: ({ text }) => page("config", JSON.parse(text).Kind, nameOf(JSON.parse(text))),
  remove: (stored) => ({
    method: "DELETE",
    path: `${path(stored)}?cas=${stored.ModifyIndex}`,
    cli: [
      "config delete",
      `-kind=${stored.Kind}`,
      `-name=${nameOf(stored)}`,
      "-cas",
      `-modify-index=${stored.ModifyIndex}`,
    ],
    proposal: async () => ({ deleted: authored(stored) }),
  }),
  historyPage: (stored) => page("config", "history", stored.Kind, nameOf(stored)),
  View: ({ stored }) => <Code label="Entry" language="JSON" text={json(authored(stored))} />,
  Form: ({ draft, set, isNew, problem }) => (
    <>
      {isNew && (
        <Choice
          label="Start from"
          options={Object.keys(templates)}
          value={draft.kind}
          set={(kind) =>
            (draft.text === template(draft.kind).text || confirm("Replace what you have typed?")) && set(template(kind))
          }
        />
      )}
      <Code
        label="Entry"
        language={isJSON(draft.text) ? "JSON" : "HCL"}
        text={draft.text}
        set={(text) => set({ text })}
        problem={problem}
      />
      <p className="muted">
        JSON, or HCL as in the files of <code>consul config write</code>.
      </p>
    </>
  ),
  Dependents,
};
