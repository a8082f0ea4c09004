/** An event notification, and a subscription as the pipeline hands it to the HTTP server. */

export type PluginInfo = {
  readonly mountClass: 'secret' | 'auth';
  readonly mountAccessor: string;
  /** The mount's path within its namespace, with a trailing slash. */
  readonly mountPath: string;
  readonly plugin: string;
  /** The mount's `version` option, or ''. */
  readonly version: string;
};

/** An event notification. It holds no secret. Subscribers share one object, so its encodings can be cached by identity. */
export type Event = {
  readonly id: string;
  /** `vault://` and the name of the node. */
  readonly source: string;
  /** ms since 1970. */
  readonly time: number;
  /** `kv-v2/data-write`. */
  readonly type: string;
  /** The namespace path with a trailing slash, relative to the listener's root namespace; '' for that namespace itself. */
  readonly namespace: string;
  /** Always has `path`, `operation` and `modified`. Paths begin with the mount. */
  readonly metadata: Readonly<Record<string, string>>;
  /** Absent for the events of the cluster itself. */
  readonly plugin?: PluginInfo | undefined;
};

/**
 * Why a subscription ends:
 *   denied       the token is no longer valid, or may no longer subscribe
 *   resync       data has changed without events, so the client must read again what it caches
 *   unavailable  the node has stopped serving, or has no capacity
 */
export type SubscriptionEnd = { readonly kind: 'denied' | 'resync' | 'unavailable'; readonly reason: string };

/**
 * Receives the events of a subscription. No call may block. The HTTP server bounds what it buffers, and stops a subscription
 * whose client is too slow.
 */
export type EventSink = {
  take(event: Event): void;
  /** The last call. Events that were passed before must still be sent. */
  end(ending: SubscriptionEnd): void;
  /** Whether the client has yet to read earlier events. Catch-up events wait meanwhile. */
  isBehind?(): boolean;
};

/** A subscription holds no resources until it is opened, so a response that is never sent needs no cleanup. */
export type Subscription = {
  readonly encoding: 'json' | 'protobuf';
  /**
   * Starts the subscription. Every commit from now on reaches `sink`, which is never called before this returns. Returns a
   * function that stops it.
   */
  open(sink: EventSink): () => void;
};
