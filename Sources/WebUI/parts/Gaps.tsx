import { Warnings } from "./Form";

/** Says what a report of the agents may lack. */
export function Gaps({
  of,
}: {
  of: { SilentAgents?: string[]; MissingDatacenters?: string[]; Caveats?: string[] };
}): JSX.Element {
  const texts = [
    of.SilentAgents && `Some agents report nothing, because they run Consul: ${of.SilentAgents.join(", ")}.`,
    of.MissingDatacenters && `Some datacenters did not respond: ${of.MissingDatacenters.join(", ")}.`,
    of.Caveats?.map((text) => `${text}.`),
  ];
  return <Warnings texts={texts.flatMap((text) => text ?? [])} />;
}
