import { badRequest } from '../../../../base/refusal.ts';
import type { RaftLifecycle } from '../../../../model/ha/raft-lifecycle.ts';
import type { Core } from '../../../kernel/core.ts';

/**
 * Returns the interface through which this node joins a Raft cluster and admits other nodes. Throws Refusal 400 with other
 * storage, and in the copy of a drill.
 */
export function lifecycleOf({ raftLifecycle }: Core): RaftLifecycle {
  if (raftLifecycle === undefined) throw badRequest('raft storage is not in use');
  return raftLifecycle;
}
