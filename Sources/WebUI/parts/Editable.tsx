import { ReactNode, useEffect, useState } from "react";
import { Call, Failure, send, write } from "../data/agent";
import { useLive } from "../data/live";
import { Right } from "../data/rights";
import { go, listQuery, markSaved, mayLeave, useUnsaved } from "../shell/route";
import { IfAllowed, Removal } from "./Actions";
import { CommandDetails, Commands } from "./Commands";
import { Dialog } from "./Dialog";
import { Diff } from "./Diff";
import { Effects, harmfulAction, Preview, previewOf } from "./Effects";
import { Problem, useAttempt, Warnings } from "./Form";
import { Loaded, Notice } from "./Loaded";

export interface FormProps<Draft> {
  draft: Draft;
  set(change: Partial<Draft>): void;
  isNew: boolean;
  problem: string;
}

/** One kind of thing that users change. `Stored` is what the API answers, `Draft` what the form holds. */
export interface Kind<Stored, Draft> {
  noun: string;
  listPage(): string;
  title(stored: Stored): string;
  right(stored: Stored): Right;
  /** Undefined for what cannot be edited here. */
  draft(stored: Stored): Draft | undefined;
  /** What diffs show. Versions with the same text are the same. */
  text(draft: Draft): string;
  /** What else can be typed into a new one, which diffs do not show. */
  typed?(draft: Draft): string;
  /** The draft as it is reviewed and saved, for kinds that take several notations. */
  convert?(draft: Draft): Promise<Draft>;
  /** Warnings about saving a draft or, without one, about deleting. Throws if that must not be done. */
  review?(draft: Draft | null, over: Stored | null): Promise<string[]>;
  /** Why it can be neither edited nor deleted. */
  protection?(stored: Stored): string | undefined;
  /** Whether it can be edited, but not deleted. */
  isPermanent?(stored: Stored): boolean;
  /** Throws for a draft that cannot be sent. `over` is null for a new one. */
  save(draft: Draft, over: Stored | null): Call;
  /** Where a new one would be read, for kinds that the agent would overwrite. */
  occupied?(draft: Draft): string;
  /** The page of a new one, given the answer to saving it. */
  page(draft: Draft, answer: Stored | null): string;
  remove(stored: Stored): Call;
  /** The page with its versions. */
  historyPage?(stored: Stored): string;
  View(props: { stored: Stored }): JSX.Element;
  Form(props: FormProps<Draft>): JSX.Element;
  /** More buttons for a token that may write. */
  Actions?(props: { stored: Stored }): JSX.Element | null;
  /** Whether the user has to type the name before deleting. */
  asksForName?: boolean;
  /** What follows from deleting it. */
  Dependents(props: { stored: Stored }): JSX.Element;
}

export function Heading({ title, back, children }: { title: string; back: string; children?: ReactNode }): JSX.Element {
  // On a narrow screen the details open above the list.
  useEffect(() => void scrollTo(0, 0), []);
  return (
    <div className="bar">
      <h2 className="gap">{title}</h2>
      {children}
      <a className="button plain back" href={back + listQuery()}>
        Close
      </a>
    </div>
  );
}

interface EditorProps<Stored, Draft> {
  kind: Kind<Stored, Draft>;
  initial: Draft;
  /** What is stored now; null for nothing. */
  current: Stored | null;
  /** Reads it; undefined for a new one. */
  read?: Call;
  close(): void;
}

function Editor<Stored, Draft>({ kind, initial, current, read, close }: EditorProps<Stored, Draft>): JSX.Element {
  const textOf = (stored: Stored | null) => {
    const draft = stored && kind.draft(stored);
    return stored && (draft ? kind.text(draft) : "(not text)");
  };
  const [draft, setDraft] = useState(initial);
  // The version that the draft began with, and the newest one that is known.
  const [base, setBase] = useState(current);
  const [latest, setLatest] = useState(current);
  const [reviewed, setReviewed] = useState<{ draft: Draft; call: Call; warnings: string[]; preview?: Preview }>();
  const [isSaved, setSaved] = useState(false);
  const attempt = useAttempt();
  const hasConflict = !attempt.isBusy && textOf(latest) !== textOf(base);
  const isChanged = kind.text(draft) !== (textOf(base) ?? kind.text(initial));
  useEffect(() => setLatest(current), [current]);
  useUnsaved(isChanged || (!read && kind.typed?.(draft) !== kind.typed?.(initial)));

  const restart = (stored: Stored | null) => {
    const fresh = stored && kind.draft(stored);
    if (!fresh) return close();
    setDraft(fresh);
    setBase(stored);
    setLatest(stored);
  };
  const review = async () => {
    const converted = (await kind.convert?.(draft)) ?? draft;
    const call = kind.save(converted, latest);
    const warnings = (await kind.review?.(converted, latest)) ?? [];
    setReviewed({ draft: converted, call, warnings, preview: await previewOf([call]) });
  };
  const create = async (draft: Draft) => {
    if (kind.occupied && (await send({ path: kind.occupied(draft) })).value)
      throw new Failure(409, `This ${kind.noun} exists already.`);
    const answer = await write<Stored>(kind.save(draft, null));
    markSaved();
    go(kind.page(draft, answer), true);
  };
  const update = async (draft: Draft, read: Call, goesOn: boolean) => {
    // Not every kind has compare-and-set, so each is compared here first.
    const { value: stored } = await send<Stored>(read);
    if (textOf(stored) !== textOf(base)) return setLatest(stored);
    await write(kind.save(draft, stored));
    if (!goesOn) return close();
    restart((await send<Stored>(read)).value);
    setSaved(true);
  };
  const harmful = harmfulAction("Save", reviewed?.preview);
  const save = (draft: Draft, goesOn: boolean) =>
    attempt.run(() => (read ? update(draft, read, goesOn) : create(draft))).then(() => setReviewed(undefined));

  return (
    <>
      {hasConflict && (
        <div className="banner warning stack" role="alert">
          <strong>
            Somebody else {latest ? "changed" : "deleted"} this {kind.noun} while you were editing.
          </strong>
          <Diff before={textOf(base) ?? ""} after={textOf(latest) ?? ""} />
          <div className="bar">
            <button onClick={() => attempt.run(() => restart(latest))}>Take theirs</button>
            <button onClick={() => attempt.run(() => setBase(latest))}>Keep mine</button>
          </div>
        </div>
      )}
      <form
        className="stack"
        onSubmit={(event) => {
          event.preventDefault();
          void attempt.run(review);
        }}
      >
        <kind.Form
          draft={draft}
          set={(change) => setDraft((before) => ({ ...before, ...change }))}
          isNew={!read}
          problem={attempt.problem}
        />
        <Problem text={attempt.problem} />
        <div className="bar">
          <button className="primary" disabled={hasConflict || (!!base && !isChanged)}>
            Review and save…
          </button>
          <button type="button" onClick={() => (!read || mayLeave()) && close()}>
            {isSaved && !isChanged ? "Done" : "Cancel"}
          </button>
          <span className="muted" role="status">
            {isSaved && !isChanged && "Saved."}
          </span>
        </div>
      </form>
      {reviewed && (
        <Dialog title={`Save this ${kind.noun}?`} close={() => setReviewed(undefined)}>
          <Warnings texts={reviewed.warnings} />
          <Effects preview={reviewed.preview} />
          <Diff before={textOf(base) ?? ""} after={kind.text(reviewed.draft)} />
          <CommandDetails call={reviewed.call} />
          <div className="bar">
            <button
              className={harmful ? "danger" : "primary"}
              disabled={attempt.isBusy}
              onClick={() => save(reviewed.draft, false)}
            >
              {harmful ?? (reviewed.warnings.length ? "Save anyway" : "Save")}
            </button>
            {read && !harmful && !reviewed.warnings.length && (
              <button disabled={attempt.isBusy} onClick={() => save(reviewed.draft, true)}>
                Save and keep editing
              </button>
            )}
          </div>
        </Dialog>
      )}
    </>
  );
}

export function Creation<Stored, Draft>({ kind, initial }: { kind: Kind<Stored, Draft>; initial: Draft }): JSX.Element {
  return (
    <>
      <Heading title={`New ${kind.noun}`} back={kind.listPage()} />
      <Editor kind={kind} initial={initial} current={null} close={() => go(kind.listPage())} />
    </>
  );
}

interface EditableProps<Stored, Draft> {
  kind: Kind<Stored, Draft>;
  read: Call;
  /** Shown if it does not exist. */
  absence?: ReactNode;
}

function Opened<Stored, Draft>({ kind, read, absence }: EditableProps<Stored, Draft>): JSX.Element {
  const live = useLive<Stored>(read.path);
  const [edited, setEdited] = useState<{ stored: Stored; draft: Draft }>();
  // A draft outlives the token that it was begun with.
  if (edited)
    return (
      <>
        <Heading title={kind.title(edited.stored)} back={kind.listPage()} />
        <Editor
          kind={kind}
          initial={edited.draft}
          current={live.value === undefined ? edited.stored : live.value}
          read={read}
          close={() => setEdited(undefined)}
        />
      </>
    );
  return (
    <Loaded live={live}>
      {(stored) => {
        if (!stored)
          return (
            <Notice title={`No such ${kind.noun}`}>
              {absence}
              <a className="back" href={kind.listPage()}>
                Back to the list
              </a>
            </Notice>
          );
        const [draft, protection] = [kind.draft(stored), kind.protection?.(stored)];
        return (
          <>
            <Heading title={kind.title(stored)} back={kind.listPage()}>
              <Commands call={read} />
            </Heading>
            <kind.View stored={stored} />
            <div className="bar">
              {kind.historyPage && (
                <a className="button" href={kind.historyPage(stored)}>
                  Versions
                </a>
              )}
              <IfAllowed right={kind.right(stored)}>
                {draft && !protection && (
                  <button className="primary" onClick={() => setEdited({ stored, draft })}>
                    Edit
                  </button>
                )}
                {kind.Actions && <kind.Actions stored={stored} />}
                {protection || kind.isPermanent?.(stored) ? (
                  <span className="muted">{protection ?? "Built in: it cannot be deleted."}</span>
                ) : (
                  <Removal
                    subject={kind.title(stored)}
                    asksForName={kind.asksForName}
                    call={kind.remove(stored)}
                    done={() => go(kind.listPage())}
                    review={async () => (await kind.review?.(null, stored)) ?? []}
                  >
                    <kind.Dependents stored={stored} />
                  </Removal>
                )}
              </IfAllowed>
            </div>
          </>
        );
      }}
    </Loaded>
  );
}

/** Opens for reading. Editing is a second step, shows its diff before saving, and never overwrites unseen changes. */
export function Editable<Stored, Draft>(props: EditableProps<Stored, Draft>): JSX.Element {
  return <Opened key={props.read.path} {...props} />;
}
