import { sysStorageRaftAutopilotState } from '@holdfast/api/endpoints/sys-storage-raft';
import type { RaftServerState, RaftState } from '@holdfast/api/raft-state';
import { rfc3339, ZERO_TIME } from '../../../../../base/time.ts';
import { laterFields } from '../../../../../model/logical/later-fields.ts';
import { type Core, type SystemHandler, systemRoute } from '../../../../kernel/core.ts';
import { thisNode } from '../this-node.ts';

const show: SystemHandler<typeof sysStorageRaftAutopilotState> = async ({ core }) => {
  const { optimistic_failure_tolerance, ...state } = core.autopilot
    ? await core.autopilot.state(core.config.apiLevel)
    : singleNodeState(core);
  return {
    data: {
      ...state,
      ...laterFields(core.config, { optimistic_failure_tolerance }, 'redundancy_zones' in state),
    },
  };
};

/** A lone node has no Raft log. Its epoch and WAL index stand for term and index. */
function singleNodeState(core: Core): RaftState {
  const { id, address } = thisNode(core);
  const { ledger } = core.barrier;
  const since = core.activeSince();
  const server: RaftServerState = {
    id,
    name: id,
    address,
    node_status: 'alive',
    last_contact: '0s',
    last_term: ledger.epochs().at(-1)?.counter ?? 0,
    last_index: ledger.head().index,
    healthy: true,
    stable_since: since === undefined ? ZERO_TIME : rfc3339(since),
    status: 'leader',
    version: core.config.apiLevel,
    node_type: 'voter',
  };
  return {
    healthy: true,
    failure_tolerance: 0,
    optimistic_failure_tolerance: 0,
    servers: { [id]: server },
    leader: id,
    voters: [id],
  };
}

export const storageRaftAutopilotStateRoute = systemRoute(sysStorageRaftAutopilotState, {
  read: show,
  update: show,
});
