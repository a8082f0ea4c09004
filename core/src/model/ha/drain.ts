/** How a planned stop of the active role treats clients while it waits for calls to external systems. */
export type Drain = {
  /** New requests wait from the start. Otherwise they are served until the calls that were running have ended. */
  readonly holdsAtOnce?: boolean;
  /** Runs before new requests are held. If it fails, the role goes on. */
  readonly announce?: () => Promise<unknown>;
  /** It also waits for long requests that call no external system. */
  readonly waitsForRequests?: boolean;
  /** After `announce`, calls have only REQUESTS_DRAIN_MS_MAX. */
  readonly isBrief?: boolean;
};

/** Runs `stop` once the calls to external systems have ended, or have been recorded as interrupted. */
export type Drained = <T>(stop: () => Promise<T>, options?: Drain) => Promise<T>;
