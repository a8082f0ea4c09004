/** The responses of sys/replication/dr/drill/*, and the text that a drill record's signature covers. */

export type DrillStep = 'copy' | 'promote' | 'checks' | 'hold' | 'discard';

/** The `error` of a drill that a step-down, a promotion or a seal has cancelled. */
export const DRILL_INTERRUPTED = 'the DR secondary changed its role or was sealed during the drill';

export type DrillCheck = {
  readonly name: string;
  /** Whether the server observed the outcome itself, or the operator reported it. */
  readonly by: 'server' | 'operator';
  readonly passed: boolean;
  readonly detail: string;
  readonly duration_ms: number;
};

export type DrillRecord = {
  readonly version: 1;
  readonly id: string;
  readonly cluster_id: string;
  readonly cluster_name: string;
  readonly software: string;
  readonly started: string;
  readonly finished: string;
  readonly passed: boolean;
  readonly error: string;
  /** The WAL index of the state that was copied. */
  readonly index: number;
  readonly root: string;
  readonly entries: number;
  readonly copy_ms: number;
  /** The time from the promote command until the copy had accepted a write and read it back. */
  readonly time_to_serve_ms: number;
  readonly checks: readonly DrillCheck[];
  readonly warnings: readonly string[];
  /** The number of operator requests that the copy served. */
  readonly requests: number;
  /** Calls of the copy to other clusters and servers. The isolation refused them all. */
  readonly blocked_calls: number;
};

export type SignedDrill = {
  readonly record: DrillRecord;
  /** Ed25519 over `signedText(record)`, base64. */
  readonly signature: string;
  /** SubjectPublicKeyInfo, base64. */
  readonly public_key: string;
};

export type DrillSummary = Pick<DrillRecord, 'id' | 'finished' | 'passed' | 'time_to_serve_ms' | 'error'>;

export type DrillStatus = {
  readonly running: {
    readonly id: string;
    readonly started: string;
    readonly step: DrillStep;
    readonly percent: number;
  } | null;
  readonly public_key: string;
  /** Newest first. */
  readonly drills: readonly DrillSummary[];
};

/** The copy's response to a request. `body` is base64. */
export type DrillResponse = {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string;
};

/** Returns canonical JSON (RFC 8785: sorted fields, no spaces), so a record stays valid however a tool formats it. */
export function signedText(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(signedText).join(',')}]`;
  if (typeof value !== 'object' || value === null) return JSON.stringify(value);
  const fields = Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1));
  return `{${fields.map(([name, fieldValue]) => `${JSON.stringify(name)}:${signedText(fieldValue)}`).join(',')}}`;
}
