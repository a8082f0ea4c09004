/** The state of a node after a stop that ends its service. */
export type StoppedState = 'sealed' | 'dr-secondary';

/** How a planned stop of the active role treats clients while it waits for calls to external systems. */
export type Drain = {
  /** If set, no new external call may begin. Otherwise new ones may begin until the calls that were running have ended. */
  readonly closesAtOnce?: boolean;
  /** New requests get the response of the state `as`: from the start, or from the first time that `isDue` returns true. */
  readonly refusal?: { readonly as: StoppedState; readonly isDue?: () => boolean };
  /** Runs before new requests are held. If it fails, the node keeps its role. */
  readonly announce?: () => Promise<unknown>;
  /** It also waits for long requests that call no external system. */
  readonly waitsForRequests?: boolean;
  /** After `announce`, calls have only REQUESTS_DRAIN_MS_MAX. */
  readonly isBrief?: boolean;
};

/** Runs `stop` once the calls to external systems have ended, or have been recorded as interrupted. */
export type Drained = <T>(stop: () => Promise<T>, options?: Drain) => Promise<T>;
