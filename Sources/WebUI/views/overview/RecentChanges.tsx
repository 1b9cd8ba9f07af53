import { inNamespace } from "../../data/agent";
import { Section } from "../../parts/Page";
import { ChangeList } from "../changes/ChangeList";
import { useRecentChanges } from "../changes/histories";

export function RecentChanges(): JSX.Element {
  const { latest, gaps } = useRecentChanges();
  return (
    <Section title={inNamespace("Recent changes")}>
      {latest && <ChangeList label="changes" changes={latest} shownAtFirst={5} />}
      {latest?.length === 0 && <p className="muted">The servers’ history has no changes that you can see.</p>}
      {gaps.map((gap) => (
        <p key={gap} className="muted">
          {gap}
        </p>
      ))}
    </Section>
  );
}
