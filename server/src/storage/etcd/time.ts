/** The clock and timers of the client, the engine and the leaser. The simulation supplies its own. */

export type EtcdTime = {
  /** Monotonic, ms. */
  now(): number;
  /** Calls `work` after `ms`, unless the returned function is called first. */
  after(ms: number, work: () => void): () => void;
};

export const REAL_TIME: EtcdTime = {
  now: () => performance.now(),
  after(ms, work) {
    const timer = setTimeout(work, ms);
    return () => clearTimeout(timer);
  },
};

/** Wraps `time` so that every wait takes `factor` times as long. */
export function scaledTime(time: EtcdTime, factor: number): EtcdTime {
  return factor === 1
    ? time
    : { now: () => time.now() / factor, after: (ms, work) => time.after(ms * factor, work) };
}

export function pause(time: EtcdTime, ms: number): Promise<void> {
  return new Promise((resolve) => time.after(ms, resolve));
}
