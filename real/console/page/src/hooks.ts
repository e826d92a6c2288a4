import { signal } from "@preact/signals";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { type KeyName, Problem, sleep } from "./api";
import { onChanges } from "./live";

/**
 * Reads now, again when `dependsOn` matches a changed key, and every `everyMs` in a visible tab.
 * The arguments of the first call count, so give the component a `key`.
 */
export function useRead<T>(load: () => Promise<T>, dependsOn: (name: KeyName) => boolean, everyMs?: number) {
  const [state, setState] = useState<{ data?: T; problem?: Problem }>({});
  useEffect(() => {
    let [isWanted, isRunning] = [false, false];
    async function run() {
      isWanted = true;
      if (isRunning) return;
      for (isRunning = true; isWanted;) {
        isWanted = false;
        const began = performance.now();
        await load().then(
          (data) => setState({ data }),
          (problem: Problem) =>
            setState(({ data }) => ({ problem, data: problem.kind === "rights" ? undefined : data })),
        );
        // Steady writes must not keep the server reading.
        await sleep(Math.min(1000, 3 * (performance.now() - began)));
      }
      isRunning = false;
    }
    void run();
    const timer = everyMs && setInterval(() => document.hidden || run(), everyMs);
    const stopListening = onChanges((isAffected) => isAffected(dependsOn) && run());
    return () => {
      isWanted = false;
      clearInterval(timer);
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
