import { signal } from "@preact/signals";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { type KeyName, Problem, sleep } from "./api";
import { onChanges } from "./live";

const SLOW_MS = 1000;
const REST_MS_MAX = 15_000;

/** `isBehind`: the data may have changed, and reading it again takes long. */
export type Reading<T> = { data?: T; problem?: Problem; isBehind?: boolean };

/**
 * Reads now, and again when `dependsOn` matches a changed key.
 * The arguments of the first call count, so give the component a `key`.
 */
export function useRead<T>(load: (ended: AbortSignal) => Promise<T>, dependsOn: (name: KeyName) => boolean) {
  const [state, setState] = useState<Reading<T>>({});
  useEffect(() => {
    const end = new AbortController();
    let [isWanted, isUrgent, isRunning, tookMs] = [true, false, false, 0];
    const show = (next: (old: Reading<T>) => Reading<T>) =>
      setState((old) => ({ ...next(old), isBehind: isWanted && tookMs > SLOW_MS }));
    async function run() {
      for (isRunning = true; isWanted && !end.signal.aborted;) {
        isWanted = isUrgent = false;
        const began = performance.now();
        const next = await load(end.signal).then(
          (data) => () => ({ data }),
          (problem: Problem) => (old: Reading<T>) => ({
            problem,
            data: problem.kind === "rights" ? undefined : old.data,
          }),
        );
        tookMs = performance.now() - began;
        show(next);
        // Steady writes must not keep the server reading.
        for (let restMs = Math.min(3 * tookMs, REST_MS_MAX); restMs > 0; restMs = isUrgent ? 0 : restMs - SLOW_MS)
          await sleep(Math.min(restMs, SLOW_MS));
      }
      isRunning = false;
    }
    void run();
    const stopListening = onChanges((isAffected, hurries) => {
      if (!isAffected(dependsOn)) return;
      isWanted = true;
      isUrgent ||= !!hurries;
      if (tookMs > SLOW_MS) show((old) => old);
      if (!isRunning) void run();
    });
    return () => {
      end.abort();
      stopListening();
    };
  }, []);
  return state;
}

/** Of an action that has failed after its view had ended. */
export const lateProblem = signal<Problem>();

/** Runs one action of the user at a time, and keeps why it has failed. It is stopped when its view ends. */
export function useAction() {
  const [state, setState] = useState<{ isBusy?: boolean; problem?: Problem }>({});
  const running = useRef<AbortController>(undefined);
  const stop = () => running.current?.abort();
  const hasEnded = useRef(false);
  function end() {
    hasEnded.current = true;
    stop();
  }
  useLayoutEffect(() => end, []);
  async function run(action: (stopped: AbortSignal) => Promise<unknown>) {
    if (running.current) return;
    const stopped = (running.current = new AbortController()).signal;
    setState({ isBusy: true });
    try {
      await action(stopped);
      setState({});
    } catch (error) {
      const problem = error instanceof Problem ? error : new Problem("input", String(error));
      if (error === stopped.reason) setState({});
      else if (hasEnded.current) lateProblem.value = problem;
      else setState({ problem });
    }
    running.current = undefined;
  }
  return { ...state, run, stop };
}
