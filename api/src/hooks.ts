/** The payload that a hook receives on a role change, and the hook status that the server reports. Times are RFC 3339. */

/** The longest `timeout` of a hook. */
export const HOOK_TIMEOUT_MS_MAX = 300_000;

export const HOOK_EVENT_TYPES = [
  'dr.enable',
  'dr.promote',
  'dr.demote',
  'dr.fence',
  'dr.follow',
  'dr.disable',
  'performance.enable',
  'performance.promote',
  'performance.demote',
  'performance.fence',
  'performance.follow',
  'performance.disable',
] as const;
export type HookEventType = (typeof HOOK_EVENT_TYPES)[number];

export type HookRole = 'primary' | 'secondary' | 'fenced' | 'disabled';

export type HookEvent = {
  /** The same in every attempt. */
  readonly id: string;
  readonly type: HookEventType | 'test';
  readonly timestamp: string;
  readonly set: string;
  /** The epoch number, which orders the events of all clusters of the replication set. */
  readonly epoch: number;
  /** In `dr.promote` and `test`: when the epoch began, in ms since 1970. Always later than the epochs that it descends from. */
  readonly epoch_time_ms?: number;
  /** In `dr.promote` and `test`: this cluster began the epoch from a restored snapshot, so its number may have been used before. */
  readonly restored?: boolean;
  /** Orders the events of one cluster; 0 in a test. */
  readonly sequence: number;
  /** A test claims no role, so that a receiver which looks only at this field moves no traffic. */
  readonly role: HookRole | 'test';
  readonly cluster_id: string;
  readonly cluster_name: string;
  /** The API address of the node that is active during this attempt. */
  readonly api_address: string;
  readonly cluster_addresses: readonly string[];
  /** '' when none is configured. */
  readonly public_address: string;
};

/** The delivery state of one event to one hook. Reading it needs no token, so it has no URL, path or output. */
export type HookDelivery = {
  readonly hook: string;
  readonly event: HookEventType;
  readonly epoch: number;
  readonly sequence: number;
  /** `failed`: the retries are over. `superseded`: a newer epoch or role cancelled them. */
  readonly state: 'pending' | 'retrying' | 'delivered' | 'failed' | 'superseded';
  readonly attempts: number;
  readonly last_attempt: string | null;
  /** Such as "HTTP 503" or "exit status 1". */
  readonly error: string | null;
};

/** The result of checking which cluster `public_addr` currently reaches. */
export type PublicAddressCheck = {
  readonly address: string;
  /** `reaches`: the primary, at its epoch. `elsewhere`: another cluster or epoch. `unknown`: no cluster responded. */
  readonly state: 'reaches' | 'elsewhere' | 'unknown';
  readonly summary: string;
  readonly checked_at: string;
};

export type HookSummary = {
  readonly name: string;
  readonly type: 'http' | 'exec';
  readonly events: readonly HookEventType[];
};

export type HooksStatus = {
  readonly hooks: readonly HookSummary[];
  /** Newest first. */
  readonly deliveries: readonly HookDelivery[];
  readonly public_address: PublicAddressCheck | null;
};

export type HookTestResult = {
  readonly hook: string;
  readonly ok: boolean;
  readonly ms: number;
  readonly error: string | null;
  /** Part of the response body, or of the program's output. */
  readonly output: string;
};

export type HooksTest = {
  readonly ok: boolean;
  readonly results: readonly HookTestResult[];
  readonly public_address: PublicAddressCheck | null;
};
