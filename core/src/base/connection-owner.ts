/** For whom the edge may keep the connection and the TLS context of a call to the outside. */
import type { Signal } from './env.ts';
import type { Owner } from './shares.ts';

export type ConnectionOwner = {
  /** No other owner gets them, and they count towards this one's share. */
  readonly owner: Owner;
  /** Aborted at a seal, or earlier. */
  readonly until: Signal;
};
