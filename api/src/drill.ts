/** The answers of sys/replication/dr/drill/*, and the text that the signature of a record covers. */

export type DrillStep = 'copy' | 'promote' | 'checks' | 'hold' | 'discard';

/** The `error` of a drill that a step-down, a promotion or a seal has cancelled. */
export const DRILL_INTERRUPTED = 'the DR secondary changed its role or was sealed during the drill';

export type DrillCheck = {
  readonly name: string;
  /** The server saw the outcome itself, or the operator reported it. */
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
  /** The state that was copied. */
  readonly index: number;
  readonly root: string;
  readonly entries: number;
  readonly copy_ms: number;
  /** From the order to promote until the copy had taken a write and read it back. */
  readonly time_to_serve_ms: number;
  readonly checks: readonly DrillCheck[];
  readonly warnings: readonly string[];
  /** Requests of the operator that the copy answered. */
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

/** The answer of the copy to a request. `body` is base64. */
export type DrillAnswer = {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string;
};

/** JSON with sorted members and without spaces (RFC 8785), so a record stays valid however a tool formats it. */
export function signedText(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(signedText).join(',')}]`;
  if (typeof value !== 'object' || value === null) return JSON.stringify(value);
  const members = Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1));
  return `{${members.map(([name, member]) => `${JSON.stringify(name)}:${signedText(member)}`).join(',')}}`;
}
