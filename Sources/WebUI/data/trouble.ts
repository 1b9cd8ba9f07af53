import { useMemo } from "react";
import { isInTeamNamespace, qualified, url } from "./agent";
import { casualtiesOf, Casualty, grouped, nodeProblems } from "./causes";
import { countedHealth, reason, worstFirst } from "./health";
import { useEach, useLive } from "./live";
import { Health, ServiceSummary } from "./records";
import { HealthCheck, HealthProblem } from "./schema";
import { dotted, since } from "./text";

/** The state of a service, by its instances. */
export interface ServiceState {
  health: Health;
  /** The instances that are in this state. */
  casualties: Casualty[];
}

export interface Trouble {
  problems: HealthProblem[];
  isKnown: boolean;
  ofNode(name: string): HealthProblem | undefined;
  ofService(service: ServiceSummary): ServiceState;
  /** When a check got its status. */
  since(check: HealthCheck): string | undefined;
}

const statePaths = ["critical", "warning"].map((state) => `/v1/health/state/${state}?stale`);
const checkKey = ({ Node, Namespace, CheckID }: HealthCheck) => JSON.stringify([Node, Namespace, CheckID]);

/** Consul's servers can list failing checks, but not their times or the instances on their nodes. */
function useProblems(): HealthProblem[] | null | undefined {
  const { value, failure } = useLive<HealthProblem[]>("/v1/internal/ui/problems?stale");
  const isMissing = !!failure && failure.status >= 500;
  const lists = useEach<HealthCheck[]>(isMissing ? statePaths : []).value;
  return useMemo(() => {
    if (!isMissing || lists?.size !== statePaths.length) return value;
    return [...lists.values()]
      .flatMap((checks) => checks ?? [])
      .map((Check) => ({
        Check,
        Instances: Check.ServiceID ? [{ ID: Check.ServiceID, Service: Check.ServiceName, Address: "", Port: 0 }] : [],
      }));
  }, [value, isMissing, lists]);
}

/** The checks of the datacenter that do not pass. */
export function useTrouble(): Trouble {
  const known = useProblems();
  return useMemo(() => {
    const problems = known ?? [];
    const nodes = nodeProblems(problems);
    const services = grouped(
      worstFirst(casualtiesOf(problems), ({ health }) => health),
      ({ instance }) => qualified(instance.Service, instance.Namespace),
    );
    const times = new Map(problems.map(({ Check, Since }) => [checkKey(Check), Since]));
    return {
      problems,
      isKnown: !!known,
      ofNode: (name) => nodes.get(name),
      ofService(service) {
        const all = service.PeerName ? undefined : services.get(qualified(service.Name, service.Namespace));
        if (!all) return { health: countedHealth(service), casualties: [] };
        return { health: all[0].health, casualties: all.filter(({ health }) => health === all[0].health) };
      },
      since: (check) => (check.Status === "passing" ? undefined : times.get(checkKey(check))),
    };
  }, [known]);
}

/** The same, and also the failing nodes that have no instance in the current namespace. */
export function useTroubleWithAllNodes(): Trouble {
  const trouble = useTrouble();
  const paths = isInTeamNamespace() ? statePaths.map((path) => path + url`&filter=${'ServiceID == ""'}`) : [];
  const { value: lists, failure } = useEach<HealthCheck[]>(paths);
  return useMemo(() => {
    const checks = [...(lists?.values() ?? [])].flatMap((list) => list ?? []);
    const nodes = nodeProblems(checks.map((Check) => ({ Check, Instances: [] })));
    return {
      ...trouble,
      isKnown: trouble.isKnown && !!(lists || failure),
      ofNode: (name) => trouble.ofNode(name) ?? nodes.get(name),
    };
  }, [trouble, lists, failure]);
}

/** One line: since when, and why. */
export function explanation(problem?: HealthProblem): string {
  if (!problem) return "";
  const { Check, Since } = problem;
  return dotted(since(Since), Check.CheckID === "serfHealth" ? `${Check.Node} is down` : reason(Check));
}
