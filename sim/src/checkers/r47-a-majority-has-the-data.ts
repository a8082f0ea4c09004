import type { SimRaft } from '../world/raft/raft.ts';
import type { World } from '../world/world.ts';
import type { Invariant } from './checker.ts';
import { examine, isContinued, raftClusters } from './member-stores.ts';

export const R47: Invariant = {
  id: 'R47',
  sentence:
    'After a power loss of all nodes, the Raft log continues the stores of a majority of the voters, so any one disk may be lost.',
  watch(world) {
    for (const { raft } of raftClusters(world)) {
      raft.watches.add({
        trimmed: () => void checkMajority(world, raft, `the trim to commit ${raft.oldest}`),
        appended(sequence) {
          if (raft.log.at(sequence).kind === 'swap')
            void checkMajority(world, raft, `the swap at commit ${sequence}`);
        },
        reconfigured(name) {
          if (raft.voters.includes(name)) void checkPromoted(world, raft, name);
          else void checkMajority(world, raft, `the removal of ${name}`);
        },
      });
    }
    return {};
  },
};

/** A disk that is already lost or damaged counts as the one disk that may be lost. */
async function checkMajority(world: World, raft: SimRaft, cause: string): Promise<void> {
  const { voters } = raft;
  const holders: string[] = [];
  for (const name of voters) {
    if (raft.diskOf(name).damage !== undefined || isContinued(raft, await durable(raft, name)))
      holders.push(name);
    if (2 * holders.length > voters.length) return;
  }
  world.violate('R47', `after ${cause}, only [${holders}] of the voters [${voters}] have the data`);
}

async function checkPromoted(world: World, raft: SimRaft, name: string): Promise<void> {
  if (raft.diskOf(name).damage === undefined && (await durable(raft, name)) === undefined)
    world.violate('R47', `${name} votes before it has a copy`);
}

async function durable(raft: SimRaft, name: string) {
  return (
    await examine(
      raft,
      raft.diskOf(name).content.crashed(() => 0),
    )
  ).stored;
}
