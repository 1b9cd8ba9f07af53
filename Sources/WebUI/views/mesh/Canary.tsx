import { useState } from "react";
import { read, url } from "../../data/agent";
import { healthOf } from "../../data/health";
import { useEach, useLive } from "../../data/live";
import { Instance } from "../../data/records";
import {
  CompiledDiscoveryChain,
  ServiceResolver,
  ServiceResolverSubset,
  ServiceSplit,
  ServiceSplitter,
} from "../../data/schema";
import { count, dotted } from "../../data/text";
import { IfAllowed } from "../../parts/Actions";
import { Choice, Warnings } from "../../parts/Form";
import { Loaded, Notice } from "../../parts/Loaded";
import { Plan, PlannedForm } from "../../parts/Review";
import { Status } from "../../parts/Status";
import { page, useUnsaved } from "../../shell/route";
import { Entry, entryStep, readEntry } from "../config/entry";
import { rebalanced } from "./shares";
import { useSubsetTraffic } from "./traffic";

type Subsets = Record<string, ServiceResolverSubset>;
interface Stored {
  resolver: ServiceResolver | null;
  splitter: ServiceSplitter | null;
}

const valuesOf = (proxies: Instance[], key: string) =>
  [...new Set(proxies.flatMap(({ Service }) => Service.Meta?.[key] ?? []))].sort();

/** A subset for each value of a key in the metadata. Their names have to be DNS labels. */
function subsetsBy(key: string, proxies: Instance[]): Subsets {
  const label = (value: string) =>
    value
      .toLowerCase()
      .replace(/[^a-z0-9]+/g, "-")
      .slice(0, 60)
      .replace(/^-|-$/g, "") || "none";
  const subsets: Subsets = {};
  const selector = /^[a-z]\w*$/i.test(key) ? `Service.Meta.${key}` : `Service.Meta[${JSON.stringify(key)}]`;
  const size = (value: string) => proxies.filter(({ Service }) => Service.Meta?.[key] === value).length;
  // The first one begins with all requests, so it is the release with the most instances.
  valuesOf(proxies, key)
    .sort((a, b) => size(b) - size(a))
    .forEach((value, place) => {
      subsets[Object.keys(subsets).includes(label(value)) ? `${label(value)}-${place}` : label(value)] = {
        Filter: `${selector} == ${JSON.stringify(value)}`,
      };
    });
  return subsets;
}

/** The stored splits, and one without traffic for each other subset. */
function splitsOf(name: string, { resolver, splitter }: Stored, subsets: Subsets): ServiceSplit[] {
  const stored = splitter?.Splits ?? [];
  const unused = Object.keys(subsets).filter(
    (subset) => !stored.some((split) => split.ServiceSubset === subset && (split.Service ?? name) === name),
  );
  const usual = splitter ? undefined : resolver?.DefaultSubset || unused[0];
  return [...stored, ...unused.map((ServiceSubset) => ({ ServiceSubset, Weight: ServiceSubset === usual ? 100 : 0 }))];
}

function CanaryForm({ name, proxies, stored }: { name: string; proxies: Instance[]; stored: Stored }): JSX.Element {
  const keys = [...new Set(proxies.flatMap(({ Service }) => Object.keys(Service.Meta ?? {})))]
    .filter((key) => valuesOf(proxies, key).length > 1)
    .sort();
  const [key, setKey] = useState(keys.includes("version") ? "version" : keys[0]);
  // The entries are those that the first move of a slider saw, so that saving fails if somebody has changed them since.
  const [edit, setEdit] = useState<{ base: Stored; subsets: Subsets; weights: number[] }>();
  useUnsaved(!!edit);
  const base = edit?.base ?? stored;
  const hasSubsets = Object.keys(base.resolver?.Subsets ?? {}).length > 0;
  const subsets = edit?.subsets ?? (hasSubsets ? (base.resolver?.Subsets ?? {}) : key ? subsetsBy(key, proxies) : {});
  const splits = splitsOf(name, base, subsets);
  const weights = edit?.weights ?? splits.map(({ Weight }) => Weight ?? 0);
  const isOwn = ({ Service }: ServiceSplit) => (Service ?? name) === name;
  const subsetOf = (split: ServiceSplit) =>
    isOwn(split) ? subsets[split.ServiceSubset ?? base.resolver?.DefaultSubset ?? ""] : undefined;
  // Proxies choose among the sidecars, so it is their metadata that a filter sees.
  const pathOf = (split: ServiceSplit) =>
    url`/v1/health/connect/${split.Service ?? name}?stale&filter=${subsetOf(split)?.Filter ?? ""}`;
  const members = useEach<Instance[]>(splits.map(pathOf)).value;
  const traffic = useSubsetTraffic(name);
  const titleOf = (split: ServiceSplit) => dotted(!isOwn(split) && split.Service, split.ServiceSubset) || name;
  const healthy = (split: ServiceSplit) =>
    members
      ?.get(pathOf(split))
      ?.filter(
        ({ Checks }) =>
          healthOf(Checks) === "passing" || (healthOf(Checks) === "warning" && !subsetOf(split)?.OnlyPassing),
      ).length;
  const warnings = splits.flatMap((split, place) =>
    weights[place] > 0 && healthy(split) === 0
      ? `${weights[place]}% of the requests go to ${titleOf(split)}, which has no healthy instance.`
      : [],
  );

  const plan = async (): Promise<Plan> => {
    const chain = await read<{ Chain: CompiledDiscoveryChain }>(url`/v1/discovery-chain/${name}`);
    const needsProtocol = chain?.Chain.Protocol === "tcp";
    const defaults = needsProtocol ? await read<Entry>(readEntry("service-defaults", name).path) : null;
    const Splits = splits
      .map((split, place) => ({ ...split, Weight: weights[place] }))
      .filter((split, place) => split.Weight > 0 || place < (base.splitter?.Splits?.length ?? 0));
    return {
      warnings: needsProtocol
        ? [...warnings, `Only HTTP can be split, so ${name} changes from tcp to http. It must speak HTTP.`]
        : warnings,
      steps: [
        needsProtocol ? entryStep("service-defaults", name, defaults, { Protocol: "http" }) : [],
        hasSubsets ? [] : entryStep("service-resolver", name, base.resolver, { Subsets: subsets }),
        entryStep("service-splitter", name, base.splitter, { Splits }),
      ].flat(),
    };
  };
  if (splits.length < 2)
    return (
      <Notice title="Nothing to split between">
        Register the sidecars of the two releases with different metadata, such as <code>version = "v2"</code>, or
        define subsets in a <a href={page("config", "create")}>service-resolver</a>.
      </Notice>
    );
  const shares = (
    <>
      <ul className="checks" aria-label="Shares">
        {splits.map((split, place) => (
          <li key={place}>
            <div className="bar">
              <strong>{titleOf(split)}</strong>
              {healthy(split) !== undefined && (
                <Status health={healthy(split) ? "passing" : weights[place] ? "critical" : "maintenance"}>
                  {healthy(split)} of {count(members?.get(pathOf(split))?.length ?? 0, "instance")} healthy
                </Status>
              )}
              <span className="muted gap">{isOwn(split) && dotted(...traffic(split.ServiceSubset ?? ""))}</span>
              <code className="muted">{subsetOf(split)?.Filter}</code>
            </div>
            <div className="bar share">
              <input
                type="range"
                min={0}
                max={100}
                aria-label={`Share of ${titleOf(split)}`}
                value={weights[place]}
                onChange={({ target }) =>
                  setEdit({ base, subsets, weights: rebalanced(weights, place, Number(target.value)) })
                }
              />
              <b>{weights[place]}%</b>
            </div>
          </li>
        ))}
      </ul>
      <Warnings texts={base.splitter || edit ? warnings : []} />
    </>
  );
  return (
    <div className="stack reading">
      {!base.splitter && <p className="muted">Requests are not split yet. Move a slider to begin.</p>}
      {!hasSubsets && keys.length > 1 && !edit && (
        <div className="bar">
          <Choice label="Tell releases apart by" options={keys} value={key} set={setKey} />
        </div>
      )}
      <IfAllowed
        right={["service", name]}
        otherwise={
          <fieldset disabled className="stack">
            {shares}
          </fieldset>
        }
      >
        <PlannedForm
          title={`Split the requests to ${name}?`}
          plan={plan}
          done={() => setEdit(undefined)}
          reset={edit && (() => setEdit(undefined))}
        >
          {shares}
        </PlannedForm>
      </IfAllowed>
    </div>
  );
}

/** Shifts the requests to a service between its subsets. `proxies` are its sidecars. */
export function Canary({ name, proxies }: { name: string; proxies: Instance[] }): JSX.Element {
  const resolver = useLive<ServiceResolver>(readEntry("service-resolver", name).path);
  const splitter = useLive<ServiceSplitter>(readEntry("service-splitter", name).path);
  return (
    <Loaded live={resolver}>
      {(resolver) => (
        <Loaded live={splitter}>
          {(splitter) => <CanaryForm name={name} proxies={proxies} stored={{ resolver, splitter }} />}
        </Loaded>
      )}
    </Loaded>
  );
}
