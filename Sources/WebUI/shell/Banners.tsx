import { useEffect } from "react";
import { agent, datacenter, lastGoodSince, leaderlessSince, outage } from "../data/agent";
import { useLive } from "../data/live";
import { useStore } from "../data/store";
import { clock, since } from "../data/text";
import { page } from "./route";

function OutageBanner(): JSX.Element | null {
  const current = useStore(outage);
  if (!current) return null;
  if (current.cause === "login")
    return (
      <p className="banner critical" role="alert">
        {current.text} This is what the agent last said.{" "}
        <a href={location.href} target="_blank" rel="noreferrer">
          Sign in in a new tab
        </a>
        , and this page goes on.
      </p>
    );
  return (
    <p className="banner critical" role="alert">
      The agent {agent.node} has not answered since {current.since.toLocaleTimeString()}.{" "}
      {current.cause === "proxy" && current.text} This is what it last said. The page keeps trying; any other agent with
      the web interface shows the same datacenter.
    </p>
  );
}

function LeaderBanner(): JSX.Element | null {
  const { value: leader, failure } = useLive<string>("/v1/status/leader");
  // A client agent fails if it reaches no server.
  const hasNoServer = failure?.status === 500;
  const isLeaderless = hasNoServer || leader === "";
  useEffect(() => {
    if (isLeaderless) leaderlessSince.set(new Date());
    return () => leaderlessSince.set(undefined);
  }, [isLeaderless]);
  const noticed = useStore(leaderlessSince);
  if (!noticed) return null;
  return (
    <p className="banner critical" role="alert">
      <strong>{hasNoServer ? `No server of ${datacenter.value} answers` : `${datacenter.value} has no leader`}</strong>{" "}
      (seen {since(noticed)}). Nothing can be saved, and health is not updated.{" "}
      {hasNoServer ? failure?.message : "Pages show what a server last knew."}{" "}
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

/** What makes every page less than the truth. */
export function Banners(): JSX.Element {
  return (
    <>
      <OutageBanner />
      <LeaderBanner key={useStore(datacenter)} />
      <LastGoodBanner />
    </>
  );
}
