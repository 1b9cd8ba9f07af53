import { agent, datacenter, url } from "../../data/agent";
import { useLive } from "../../data/live";

interface Samples {
  data?: { result: { metric: Record<string, string>; value: [number, string] }[] };
}

export interface Traffic {
  problem?: string;
  /** Lines with the rate, errors and latency of the samples that have these labels; none without requests. */
  of(labels: Record<string, string>): string[];
}

function useSamples(query: string) {
  return useLive<Samples>(
    agent.metrics === "prometheus" ? url`/v1/internal/ui/metrics-proxy/api/v1/query?query=${query}` : undefined,
    "seldom",
  );
}

/** What Prometheus knows of the last five minutes of the calls that one of `selectors` selects, summed by the labels `by`. */
function useTraffic(selectors: string[], by: string[]): Traffic {
  const rates = (counter: string, labels = "", more: string[] = []) =>
    `sum by (${[...by, ...more].join(", ")}) (${selectors.map((selector) => `rate(envoy_cluster_upstream_${counter}{${selector}${labels}}[5m])`).join(" or ")})`;
  const all = [
    useSamples(rates("rq_total")),
    useSamples(rates("rq_xx", ',envoy_response_code_class="5"')),
    useSamples(`histogram_quantile(0.99, ${rates("rq_time_bucket", "", ["le"])})`),
  ];
  const short = (number: number) => number.toLocaleString(undefined, { maximumSignificantDigits: 3 });
  return {
    problem: all[0].failure?.message,
    of(labels) {
      const [requests, errors, latency] = all.map(({ value }) =>
        Number(
          value?.data?.result.find(({ metric }) =>
            Object.entries(labels).every(([name, wanted]) => (metric[name] ?? "") === wanted),
          )?.value[1],
        ),
      );
      if (!requests) return [];
      return [
        `${short(requests)}/s · ${short((100 * (errors || 0)) / requests)}% errors`,
        ...(latency ? [`p99 ${short(latency)} ms`] : []),
      ];
    },
  };
}

function selector(side: string, service?: string): string {
  const named = service === undefined ? "" : `consul_${side}_service=${JSON.stringify(service)},`;
  return `${named}consul_${side}_datacenter=${JSON.stringify(datacenter.value)}`;
}

/** The calls from and to a service, or all of the datacenter. */
export function useCallTraffic(service?: string): { problem?: string; between(from: string, to: string): string[] } {
  const { problem, of } = useTraffic(
    [selector("source", service), selector("destination", service)],
    ["consul_source_service", "consul_destination_service"],
  );
  return { problem, between: (from, to) => of({ consul_source_service: from, consul_destination_service: to }) };
}

/** The calls to each subset of a service. */
export function useSubsetTraffic(service: string): (subset: string) => string[] {
  const { of } = useTraffic([selector("destination", service)], ["consul_destination_service_subset"]);
  return (subset) => of({ consul_destination_service_subset: subset });
}
