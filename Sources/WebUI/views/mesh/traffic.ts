import { agent, datacenter, url } from "../../data/agent";
import { useLive } from "../../data/live";

interface Samples {
  data?: { result: { metric: Record<string, string>; value: [number, string] }[] };
}

/** The rates of a counter of proxies, for the calls from and to a service. */
function rates(counter: string, service: string, labels = "", by = ""): string {
  const sides = ["source", "destination"].map(
    (side) =>
      `rate(envoy_cluster_upstream_${counter}{consul_${side}_service=${JSON.stringify(service)},` +
      `consul_${side}_datacenter=${JSON.stringify(datacenter.value)}${labels}}[5m])`,
  );
  return `sum by (consul_source_service, consul_destination_service${by}) (${sides.join(" or ")})`;
}

function useSamples(query: string) {
  return useLive<Samples>(
    agent.metrics === "prometheus" ? url`/v1/internal/ui/metrics-proxy/api/v1/query?query=${query}` : undefined,
    "seldom",
  );
}

/** What Prometheus knows of a service's calls, as lines for the arrows. */
export function useTraffic(service: string): { problem?: string; between(from: string, to: string): string[] } {
  const all = [
    useSamples(rates("rq_total", service)),
    useSamples(rates("rq_xx", service, ',envoy_response_code_class="5"')),
    useSamples(`histogram_quantile(0.99, ${rates("rq_time_bucket", service, "", ", le")})`),
  ];
  const short = (number: number) => number.toLocaleString(undefined, { maximumSignificantDigits: 3 });
  return {
    problem: all[0].failure?.message,
    between(from, to) {
      const [requests, errors, latency] = all.map(({ value }) =>
        Number(
          value?.data?.result.find(
            ({ metric }) => metric.consul_source_service === from && metric.consul_destination_service === to,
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
