import { url } from "../../data/agent";
import { useLive } from "../../data/live";
import { CompiledDiscoveryChain, ServiceRouteHTTPMatch, ServiceRouteHTTPMatchHeader } from "../../data/schema";
import { dotted } from "../../data/text";
import { Arrow, Box, Graph } from "../../parts/Graph";
import { Loaded } from "../../parts/Loaded";
import { Status } from "../../parts/Status";
import { page } from "../../shell/route";
import { useShortage } from "./reach";

type TextMatch = Pick<ServiceRouteHTTPMatchHeader, "Exact" | "Prefix" | "Suffix" | "Regex">;

function conditions(match: ServiceRouteHTTPMatch = {}): string[] {
  const pattern = ({ Exact, Prefix, Suffix, Regex }: TextMatch) =>
    Exact ?? (Regex ? `~ ${Regex}` : `${Prefix ?? ""}*${Suffix ?? ""}`);
  const path = pattern({ Exact: match.PathExact, Prefix: match.PathPrefix ?? "/", Regex: match.PathRegex });
  return [
    [...(match.Methods ?? []), path].join(" "),
    ...(match.Header ?? []).map((header) => `${header.Invert ? "not " : ""}${header.Name}: ${pattern(header)}`),
    ...(match.QueryParam ?? []).map((parameter) => `?${parameter.Name}=${pattern(parameter)}`),
  ];
}

/** A sentence for each share of the calls that reaches a resolver for which `losesTraffic` is true. */
function failuresOf(chain: CompiledDiscoveryChain, losesTraffic: (node: string) => boolean): string[] {
  const follow = (node = "", percent: number, route: string): string[] => {
    const { Routes, Splits, Resolver } = chain.Nodes?.[node] ?? {};
    if (Routes) return Routes.flatMap(({ NextNode }, place) => follow(NextNode, percent, ` of route ${place + 1}`));
    if (Splits) return Splits.flatMap(({ NextNode, Weight = 0 }) => follow(NextNode, (percent * Weight) / 100, route));
    if (!Resolver || !percent || !losesTraffic(node)) return [];
    const { Service, ServiceSubset } = chain.Targets?.[Resolver.Target] ?? {};
    const target = ServiceSubset ? `subset ${ServiceSubset} of ${Service}` : Service;
    return [`${Number(percent.toFixed(2))}% of the calls${route} fail: ${target} has no healthy instance.`];
  };
  return [...new Set(follow(chain.StartNode, 100, ""))];
}

function Chain({ chain }: { chain: CompiledDiscoveryChain }): JSX.Element {
  const shortage = useShortage(Object.values(chain.Targets ?? {}));
  const shortageOf = (name: string) => chain.Targets?.[name] && shortage(chain.Targets[name]);
  const losesTraffic = (node: string) => {
    const resolver = chain.Nodes?.[node]?.Resolver;
    return !!resolver && [resolver.Target, ...(resolver.Failover?.Targets ?? [])].every(shortageOf);
  };
  const [boxes, arrows]: [Box[], Arrow[]] = [[], []];
  const target = (id: string, name: string): Box => {
    const { Service = name, ServiceSubset, Datacenter, Peer } = chain.Targets?.[name] ?? {};
    const [empty, unhealthy] = ServiceSubset
      ? [`${ServiceSubset} is empty`, `${ServiceSubset}: none healthy`]
      : ["none in the mesh", "none healthy"];
    return {
      id,
      title: Service,
      note: shortageOf(name) ? (
        <Status health="critical">{shortageOf(name) === "empty" ? empty : unhealthy}</Status>
      ) : (
        dotted(ServiceSubset && `subset ${ServiceSubset}`, Peer ?? Datacenter)
      ),
      to: page("services", Service),
    };
  };
  for (const [from, { Type, Name, Routes, Splits, Resolver }] of Object.entries(chain.Nodes ?? {})) {
    const service = Name.replace(/\.default\.default$/, "");
    boxes.push(
      Resolver
        ? target(from, Resolver.Target)
        : { id: from, title: service, note: Type, to: page("config", `service-${Type}`, service) },
    );
    Routes?.forEach(({ Definition, NextNode = "" }, place) => {
      const [first, ...more] = conditions(Definition?.Match?.HTTP);
      arrows.push({ from, to: NextNode, lines: [`${place + 1}. ${first}`, ...more] });
    });
    Splits?.forEach(({ Weight, NextNode = "" }) => arrows.push({ from, to: NextNode, lines: [`${Weight ?? 0}%`] }));
    Resolver?.Failover?.Targets?.forEach((name, place) => {
      const to = `failover:${name}`;
      if (!boxes.some(({ id }) => id === to)) boxes.push(target(to, name));
      arrows.push({ from, to, lines: [`failover ${place + 1}`] });
    });
  }
  const isUndeployed = Object.keys(chain.Targets ?? {}).every((name) => shortageOf(name) === "empty");
  const failures = failuresOf(chain, losesTraffic);
  return (
    <>
      {isUndeployed && <p className="banner warning">No target has an instance in the mesh, so any call would fail.</p>}
      {!isUndeployed && failures.length > 0 && (
        <ul className="banner critical" aria-label="Failing traffic">
          {failures.map((text) => (
            <li key={text}>{text}</li>
          ))}
        </ul>
      )}
      <Graph
        label="Routing"
        boxes={boxes}
        arrows={arrows.map((arrow) => ({ ...arrow, isBroken: losesTraffic(arrow.to) }))}
      />
    </>
  );
}

export function Routing({ name }: { name: string }): JSX.Element {
  return (
    <Loaded live={useLive<{ Chain: CompiledDiscoveryChain }>(url`/v1/discovery-chain/${name}?stale`)}>
      {(answer) =>
        answer && (
          <>
            <Chain chain={answer.Chain} />
            <p className="muted">
              Protocol: {answer.Chain.Protocol}.
              {answer.Chain.Default && (
                <>
                  {" "}
                  Every healthy instance gets traffic. Routers, splitters and resolvers in{" "}
                  <a href={page("config")}>Config</a> change that.
                </>
              )}
            </p>
          </>
        )
      }
    </Loaded>
  );
}
