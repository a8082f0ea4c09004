/** Identifies for whom the edge may cache the connection and TLS context of an external call. */
import type { Signal } from './env.ts';
import type { Owner } from './shares.ts';

export type ConnectionOwner = {
  /** They are never shared with another owner, and count towards this owner's share. */
  readonly owner: Owner;
  /** They are closed when this is aborted: at a seal, or earlier. */
  readonly until: Signal;
};
