import { useEffect, useState } from "react";
import { Answer, Failure, leaderlessSince, reasonOf, send, token, withQuery, writes } from "./agent";
import { Store, useStore } from "./store";

/** The latest answer. `value` is undefined before the first one, and stays as it was while the agent is in trouble. */
export type Live<Value> = Partial<Answer<Value>> & { failure?: Failure };

/** Milliseconds between reads that cannot wait for a change. */
const pollIntervals = { soon: 3000, seldom: 15000, rarely: 60000 };
/** How soon a change has to show. Only what is needed `soon` holds a connection. */
type Urgency = keyof typeof pollIntervals;
/** Milliseconds from one blocking query to the next, however often the answer changes. */
const blockingInterval = 1000;

/**
 * How many blocking queries this window may hold; the others poll. Browsers open six connections to a server for all their
 * windows together, and some have to stay free for everything else.
 */
const allowed = (): number => (document.hidden ? 0 : document.hasFocus() ? 3 : 1);
const allowance = new Store(allowed());
for (const event of ["focus", "blur", "visibilitychange"]) addEventListener(event, () => allowance.set(allowed()));
const blocking = new Set<AbortSignal>();

const pause = (milliseconds: number) => new Promise((resume) => setTimeout(resume, milliseconds));
const asFailure = (error: unknown) => (error instanceof Failure ? error : new Failure(500, reasonOf(error)));

async function follow<Value>(
  read: (index: number) => Promise<Answer<Value>>,
  urgency: Urgency,
  signal: AbortSignal,
  tell: (news: Live<Value>) => void,
): Promise<void> {
  signal.addEventListener("abort", () => blocking.delete(signal));
  let index = 0;
  do {
    const began = performance.now();
    const waitsFor = blocking.has(signal) ? index : 0;
    let news: Live<Value>;
    try {
      news = { ...(await read(waitsFor)), failure: undefined };
    } catch (error) {
      const failure = asFailure(error);
      news = failure.status === 403 ? { failure, value: undefined } : { failure };
    }
    if (signal.aborted) return;
    tell(news);
    index = news.index ?? 0;
    blocking.delete(signal);
    if (urgency === "soon" && index > 0 && blocking.size < allowance.value) {
      blocking.add(signal);
      if (waitsFor) await pause(blockingInterval - (performance.now() - began));
    } else {
      await pause(pollIntervals[news.failure?.status === 0 ? "soon" : urgency]);
    }
  } while (!signal.aborted && allowance.value > 0);
}

type Reader<Value> = (question: string, index: number, signal: AbortSignal) => Promise<Answer<Value>>;

function useFollowed<Value>(
  question: string | undefined,
  read: Reader<Value>,
  urgency: Urgency,
  version?: unknown,
): Live<Value> & { question?: string } {
  const [state, setState] = useState<Live<Value> & { question?: string }>({});
  const [secret, written, slots] = [useStore(token), useStore(writes), useStore(allowance)];
  // A read that waits for a leader begins again as a stale one.
  const leaderless = useStore(leaderlessSince);
  useEffect(() => {
    if (question === undefined) return;
    const end = new AbortController();
    void follow(
      (index) => read(question, index, end.signal),
      urgency,
      end.signal,
      (news) => setState((before) => ({ ...(before.question === question ? before : {}), ...news, question })),
    );
    return () => end.abort();
  }, [question, read, urgency, secret, written, slots, leaderless, version]);
  return state;
}

function readOne<Value>(path: string, index: number, signal: AbortSignal): Promise<Answer<Value>> {
  return send({ path: index ? withQuery(path, `index=${index}&wait=50s`) : path }, signal);
}

/** Follows what a path of the API answers. Without a path nothing is asked. */
export function useLive<Value>(path: string | undefined, urgency: Urgency = "soon"): Live<Value> {
  const state = useFollowed<Value>(path, readOne, urgency);
  return state.question === path ? state : {};
}

async function readEach<Value>(
  paths: string,
  _: number,
  signal: AbortSignal,
): Promise<Answer<Map<string, Value | null>>> {
  const value = new Map<string, Value | null>();
  let isFiltered = false;
  await Promise.all(
    (JSON.parse(paths) as string[]).map(async (path) => {
      try {
        value.set(path, (await send<Value>({ path }, signal)).value);
      } catch (error) {
        if (asFailure(error).status !== 403) throw error;
        isFiltered = true;
      }
    }),
  );
  return { value, index: 0, isFiltered };
}

/** Polls several paths, and reads them at once when `version` changes. Those that the token may not read are left out. */
export function useEach<Value>(paths: string[], version?: unknown): Live<Map<string, Value | null>> {
  return useFollowed<Map<string, Value | null>>(JSON.stringify(paths), readEach, "soon", version);
}
