/** Opens the engine on an etcd cluster. */
import type { EtcdClient } from './client.ts';
import { type EngineOptions, EtcdEngine } from './engine.ts';
import { OWN_OPERATIONS_MAX, OWN_REQUEST_BYTES } from './flags.ts';
import { RAFT_PREFIX } from './layout.ts';
import { DEFAULT_LIMITS } from './staging.ts';

export type OpenOptions = Omit<EngineOptions, 'prefix' | 'requestLimits'> & {
  /** That of a Raft cluster by default. */
  readonly prefix?: string;
  /** The members run with `memberFlags`. True by default for the type 'raft'. */
  readonly owned?: boolean;
};

/** Needs no quorum. The client stays the caller's, and stays open. */
export function openEtcdEngine(client: EtcdClient, options: OpenOptions): EtcdEngine {
  const { prefix = RAFT_PREFIX, owned = options.type === 'raft' } = options;
  const requestLimits = owned
    ? { bytesMax: OWN_REQUEST_BYTES, operationsMax: OWN_OPERATIONS_MAX }
    : DEFAULT_LIMITS;
  return new EtcdEngine(client, { ...options, prefix, requestLimits });
}
