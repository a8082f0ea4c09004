/** Opens the engine on an etcd cluster. */
import type { EtcdClient } from './client.ts';
import { type EngineOptions, EtcdEngine } from './engine.ts';
import { OWN_OPERATIONS_MAX, OWN_REQUEST_BYTES } from './flags.ts';
import { RAFT_PREFIX } from './layout.ts';
import { DEFAULT_LIMITS } from './staging.ts';

export type OpenOptions = Omit<EngineOptions, 'prefix' | 'requestLimits'> & {
  /** The key prefix. Defaults to that of a Raft cluster. */
  readonly prefix?: string;
  /** Whether Holdfast runs the members, with `memberFlags`. True by default for the type 'raft'. */
  readonly owned?: boolean;
};

/** Creates the engine, which needs no quorum. The caller owns the client, and closing the engine leaves it open. */
export function openEtcdEngine(client: EtcdClient, options: OpenOptions): EtcdEngine {
  const { prefix = RAFT_PREFIX, owned = options.type === 'raft' } = options;
  const requestLimits = owned
    ? { bytesMax: OWN_REQUEST_BYTES, operationsMax: OWN_OPERATIONS_MAX }
    : DEFAULT_LIMITS;
  return new EtcdEngine(client, { ...options, prefix, requestLimits });
}
