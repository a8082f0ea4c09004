/** The state that a node enters when it stops serving. */
export type StoppedState = 'sealed' | 'dr-secondary';

/**
 * Options for a planned stop of the active role, which first waits for running calls to external systems. They say how clients
 * are treated meanwhile.
 */
export type Drain = {
  /** If set, no new external call may begin. Otherwise new ones may begin until the calls that were running have ended. */
  readonly closesAtOnce?: boolean;
  /** Refuses new requests as a node in the state `as` would: from the start, or from the first time that `isDue` returns true. */
  readonly refusal?: { readonly as: StoppedState; readonly isDue?: () => boolean };
  /** Runs before new requests are held. If it fails, the node keeps its role. */
  readonly announce?: () => Promise<unknown>;
  /** If set, the stop also waits for long requests that call no external system. */
  readonly waitsForRequests?: boolean;
};

/** Runs `stop` once the calls to external systems have ended, or have been recorded as interrupted. */
export type DrainThenStop = <T>(stop: () => Promise<T>, options?: Drain) => Promise<T>;
