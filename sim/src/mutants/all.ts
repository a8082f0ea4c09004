/** All mutants: by the floor that they are in, and those of a judge. */

import { AUTO_FAILOVER_MUTANTS } from '../../mutants/auto-failover.ts';
import { BARRIER_MUTANTS } from '../../mutants/barrier.ts';
import { BY_HAND_MUTANTS } from '../../mutants/by-hand.ts';
import { CACHE_MUTANTS } from '../../mutants/caches.ts';
import { KERNEL_MUTANTS } from '../../mutants/kernel.ts';
import { KEY_MUTANTS } from '../../mutants/keys.ts';
import { LEDGER_MUTANTS } from '../../mutants/ledger.ts';
import { MOUNT_MUTANTS } from '../../mutants/mounts.ts';
import { NODE_MUTANTS } from '../../mutants/nodes.ts';
import { PARTING_MUTANTS } from '../../mutants/parting.ts';
import { PERFORMANCE_MUTANTS } from '../../mutants/performance.ts';
import { PLUGIN_MUTANTS } from '../../mutants/plugins.ts';
import { PROVENANCE_MUTANTS } from '../../mutants/provenance.ts';
import { RAFT_MUTANTS } from '../../mutants/raft.ts';
import { REPLICATION_MUTANTS } from '../../mutants/replication.ts';
import { REVOCATION_MUTANTS } from '../../mutants/revocations.ts';
import { SAFETY_MUTANTS } from '../../mutants/safety.ts';
import { SEAL_MUTANTS } from '../../mutants/seals.ts';
import { STORE_MUTANTS } from '../../mutants/store.ts';
import { TOKEN_MUTANTS } from '../../mutants/tokens.ts';
import { WORKER_MUTANTS } from '../../mutants/workers.ts';
import type { Mutant } from './mutant.ts';

export const MUTANTS: readonly Mutant[] = [
  ...LEDGER_MUTANTS,
  ...STORE_MUTANTS,
  ...BARRIER_MUTANTS,
  ...REPLICATION_MUTANTS,
  ...TOKEN_MUTANTS,
  ...KERNEL_MUTANTS,
  ...CACHE_MUTANTS,
  ...WORKER_MUTANTS,
  ...MOUNT_MUTANTS,
  ...PLUGIN_MUTANTS,
  ...NODE_MUTANTS,
  ...RAFT_MUTANTS,
  ...SAFETY_MUTANTS,
  ...AUTO_FAILOVER_MUTANTS,
  ...KEY_MUTANTS,
  ...SEAL_MUTANTS,
  ...PERFORMANCE_MUTANTS,
  ...PROVENANCE_MUTANTS,
  ...REVOCATION_MUTANTS,
  ...PARTING_MUTANTS,
  ...BY_HAND_MUTANTS,
];
