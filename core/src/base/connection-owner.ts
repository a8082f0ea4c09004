/** Identifies for whom the server may cache the connection and TLS context of a call to an external service. */
import type { Signal } from './env.ts';
import type { Owner } from './shares.ts';

export type ConnectionOwner = {
  /**
   * The namespace and mount that make the call. Its connections are never shared with another owner, and count towards its share
   * of the cache.
   */
  readonly owner: Owner;
  /** The connections are closed when this is aborted: when the node is sealed, or earlier. */
  readonly until: Signal;
};
