import { useEffect } from "react";
import {
  agent,
  datacenter,
  hasNamespaces,
  isOwnDatacenter,
  lastGoodSince,
  leaderlessSince,
  namespace,
  outage,
  partition,
} from "../data/agent";
import { useLive } from "../data/live";
import { useStore } from "../data/store";
import { clock, since } from "../data/text";
import { fullQuotas, Tenant } from "../views/namespaces/budget";
import { useNamespaces, usePartitions } from "./NamespaceSwitch";
import { page, pageIn } from "./route";

function OutageBanner(): JSX.Element | null {
  const current = useStore(outage);
  if (!current) return null;
  if (current.cause === "login")
    return (
      <p className="banner critical" role="alert">
        {current.text} The page shows the agent’s last response.{" "}
        <a href={location.href} target="_blank" rel="noreferrer">
          Sign in in a new tab
        </a>
        , and this page will continue.
      </p>
    );
  return (
    <p className="banner critical" role="alert">
      The agent {agent.node} has not answered since {current.since.toLocaleTimeString()}.{" "}
      {current.cause === "proxy" && current.text} The page shows its last response. It keeps trying. Any other agent
      with the web interface shows the same datacenter.
    </p>
  );
}

function LeaderBanner(): JSX.Element | null {
  const { value: leader, failure } = useLive<string>("/v1/status/leader");
  // A client agent fails if it reaches no server.
  const hasNoServer = failure?.status === 500;
  // A mistyped datacenter fails in the same way, so the verdict waits for the list of datacenters.
  const isInDoubt = hasNoServer && !isOwnDatacenter();
  const known = useLive<string[]>(isInDoubt ? "/v1/catalog/datacenters" : undefined, "seldom");
  const mayBeUnknown = isInDoubt && !known.failure && !known.value?.includes(datacenter.value);
  const isLeaderless = !mayBeUnknown && (hasNoServer || leader === "");
  useEffect(() => {
    if (isLeaderless) leaderlessSince.set(new Date());
    return () => leaderlessSince.set(undefined);
  }, [isLeaderless]);
  const noticed = useStore(leaderlessSince);
  if (mayBeUnknown && known.value)
    return (
      <p className="banner critical" role="alert">
        <strong>This agent knows no datacenter “{datacenter.value}”.</strong> Choose one of these at the top of the
        page: {known.value.join(", ")}.
      </p>
    );
  if (!noticed) return null;
  return (
    <p className="banner critical" role="alert">
      <strong>{hasNoServer ? `No server of ${datacenter.value} answers` : `${datacenter.value} has no leader`}</strong>{" "}
      (seen {since(noticed)}). Nothing can be saved, and health is not updated.{" "}
      {hasNoServer ? failure?.message : "Pages show a server’s last known state."}{" "}
      <a href={page("cluster")}>See the servers</a>
    </p>
  );
}

function LastGoodBanner(): JSX.Element | null {
  const confirmed = useStore(lastGoodSince);
  if (!confirmed) return null;
  return (
    <p className="banner warning" role="status">
      These are the last good answers of {agent.node}, the oldest from {clock(confirmed)}. Its own checks and the
      liveness of nodes are current.
    </p>
  );
}

interface TenantBannerProps {
  noun: "namespace" | "partition";
  name: string;
  /** All that the token may see; undefined while they are not known. */
  known?: Tenant[];
}

/** Says that the namespace or partition of the address does not exist, is being deleted, or has used up its quota. */
function TenantBanner({ noun, name, known }: TenantBannerProps): JSX.Element | null {
  if (!known || ["", "*"].includes(name)) return null;
  const tenant = known.find(({ Name }) => Name === name);
  if (!tenant && name !== "default")
    return (
      <p className="banner critical" role="alert">
        <strong>
          The {noun} “{name}” does not exist
        </strong>
        , or your token has no permissions in it.{" "}
        <a href={pageIn({ namespace: "default", [noun]: "default" }, `${noun}s`)}>Show the {noun}s</a>
      </p>
    );
  const full = tenant ? fullQuotas(tenant) : [];
  if (!tenant?.DeletedAt && !full.length) return null;
  return (
    <p className="banner warning" role="status">
      The {noun} {name}{" "}
      {tenant?.DeletedAt
        ? "is being deleted."
        : `has reached its quota of ${full.join(" and ")}, so no more can be added.`}{" "}
      <a href={page(`${noun}s`, name)}>Show the {noun}</a>
    </p>
  );
}

function TenantBanners(): JSX.Element {
  const [home, scope, partitions, namespaces] = [
    useStore(partition),
    useStore(namespace),
    usePartitions(),
    useNamespaces(),
  ];
  const hasPartition = home === "default" || partitions?.some(({ Name }) => Name === home);
  return (
    <>
      <TenantBanner noun="partition" name={home} known={partitions} />
      {hasPartition && <TenantBanner noun="namespace" name={scope} known={namespaces} />}
    </>
  );
}

/** The conditions that affect every page. */
export function Banners(): JSX.Element {
  return (
    <>
      <OutageBanner />
      <LeaderBanner key={useStore(datacenter)} />
      <LastGoodBanner />
      {hasNamespaces && <TenantBanners key={`${datacenter.value}/${partition.value}/${namespace.value}`} />}
    </>
  );
}
