/** Why a call to etcd failed, and whether it may have taken effect. */
import { Fault } from '@holdfast/core/base/refusal';

export type ProblemKind =
  /** No member accepted the request: it had no effect, and another try may succeed. */
  | 'unavailable'
  /** The request was sent and not answered. It may have taken effect, or still take effect. */
  | 'lost'
  /** etcd refused the request, and would do so again. */
  | 'refused';

/** The errors of etcd that callers tell apart, by a part of their text (`rpctypes/error.go`). */
const REASONS = {
  'no-leader': ['unavailable', /etcdserver: no leader/],
  learner: ['unavailable', /rpc not supported for learner/],
  busy: ['unavailable', /too many requests|not capable/],
  'future-revision': ['unavailable', /required revision is a future revision/],
  'stale-token': ['unavailable', /invalid auth token|revision of auth store is old/],
  compacted: ['refused', /required revision has been compacted/],
  'no-space': ['refused', /database space exceeded/],
  'too-large': ['refused', /request is too large|received message larger than max/],
  'too-many-operations': ['refused', /too many operations in txn request/],
  'no-user': ['refused', /user name is empty/],
  'auth-disabled': ['refused', /authentication is not enabled/],
} as const satisfies Record<string, readonly [ProblemKind, RegExp]>;

export type Reason = keyof typeof REASONS;

/**
 * gRPC status codes with which etcd refuses a request: invalid argument, not found, already exists, permission denied,
 * failed precondition, out of range, unimplemented, data loss, unauthenticated.
 */
const REFUSING_CODES: ReadonlySet<number> = new Set([3, 5, 6, 7, 9, 11, 12, 15, 16]);
/** Refusals of membership changes, which come with the codes of transient errors. */
const REFUSING_TEXTS = /unhealthy cluster|not enough started members|learner|member not found/;

export class EtcdProblem extends Fault {
  readonly kind: ProblemKind;
  readonly reason: Reason | undefined;
  constructor(kind: ProblemKind, message: string, reason?: Reason) {
    super(message);
    this.kind = kind;
    this.reason = reason;
  }
}

/** Classifies a gRPC status other than OK. */
export function statusProblem(code: number, message: string): EtcdProblem {
  for (const [reason, [kind, text]] of Object.entries(REASONS)) {
    if (text.test(message)) return new EtcdProblem(kind, message, reason as Reason);
  }
  return new EtcdProblem(
    REFUSING_CODES.has(code) || REFUSING_TEXTS.test(message) ? 'refused' : 'lost',
    message,
  );
}

export function hasReason(error: unknown, reason: Reason): boolean {
  return error instanceof EtcdProblem && error.reason === reason;
}
