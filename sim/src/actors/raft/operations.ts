/**
 * The operations that restores, DR and maintenance perform on the active node's ledger, in a Raft cluster that runs only the
 * storage layer.
 */
import { toHex } from '@holdfast/core/base/bytes';
import type { Ledger } from '@holdfast/core/storage/ledger/ledger';
import type { BareNodes } from '../../world/raft/bare-nodes.ts';
import type { Random } from '../../world/random.ts';
import type { World } from '../../world/world.ts';
import { KEYS, type LedgerClients } from './clients.ts';

export type Stage = {
  readonly world: World;
  readonly cluster: BareNodes;
  readonly clients: LedgerClients;
  readonly random: Random;
};

export type OperationKind = 'swap' | 'repair' | 'truncate' | 'purge' | 'large';

/** Large enough to need several etcd transactions. */
const LARGE_BYTES = 1_100_000;

const OPERATIONS: Readonly<Record<OperationKind, (ledger: Ledger, stage: Stage) => Promise<void>>> = {
  /** As a restore or an initial sync. */
  async swap(ledger, { world, cluster, clients }) {
    const staged = await ledger.stage();
    const mark = clients.newValue();
    try {
      for (const key of KEYS) await put(staged, { [key]: clients.newValue() });
      await put(staged, { 'own/mark': mark });
      await ledger.adopt(staged);
    } catch (error) {
      await ledger.discard(staged);
      throw error;
    }
    if (!cluster.raft.log.states.some(({ entries }) => contains(entries.get('own/mark'), mark)))
      world.violate('R1', 'a swap was acknowledged, and the log lacks it');
  },
  /** As a DR secondary whose primary has another history. It also ends a repair that an earlier writer began. */
  async repair(ledger, { world, clients, random }) {
    await ledger.beginRepair();
    for (const key of KEYS.slice(0, 4)) {
      await ledger.patch([{ key, value: random.chance(0.2) ? undefined : clients.newValue() }]);
      await world.scheduler.sleep(random.pick([0, 0, 200]));
    }
    const head = ledger.head();
    const index = Math.max(1, head.index + random.below(20) - 10);
    await ledger.settle({ ...head, index, hash: toHex(random.bytes(32)) });
  },
  truncate: (ledger, { random }) => ledger.truncateBefore(ledger.head().index + 1 - random.below(20)),
  async purge(ledger, { world, cluster, clients }) {
    const secret = clients.newValue();
    for (const value of [secret, undefined]) await put(ledger, { 'shared/secret': value });
    await ledger.truncateBefore(ledger.head().index + 1);
    if (ledger.repairing()) return;
    await ledger.compact();
    for (const [name, { content }] of cluster.raft.disks) {
      const path = [...content.files.keys()].find((each) => contains(content.bytesOf(each), secret));
      if (path !== undefined) world.violate('R48', `${name} has a purged secret in ${path}`);
    }
  },
  async large(ledger, { clients }) {
    for (const bytes of [LARGE_BYTES / 2, 0])
      await put(ledger, { 'shared/large': clients.newValue(bytes), 'local/large': clients.newValue(bytes) });
    await ledger.truncateBefore(ledger.head().index);
  },
};

/** Runs one operation, and returns whether it succeeded. */
export function operate(stage: Stage, kind: OperationKind): Promise<boolean> {
  const { world, cluster, clients } = stage;
  world.note('operator', `${kind} on ${cluster.active?.name}`);
  return clients.call(cluster.active, kind, (ledger) => OPERATIONS[kind](ledger, stage));
}

/** As a `merkle-check`: the active node checks its own entries, and asks the others for a scrub. */
export function scrub({ cluster, clients }: Stage): void {
  void clients.call(cluster.active, 'scrub', async (ledger) => {
    ledger.member?.checkAll();
    if (!(await ledger.isIntact(async () => undefined))) ledger.integrity.report();
  });
}

async function put(ledger: Ledger, entries: Readonly<Record<string, Uint8Array | undefined>>): Promise<void> {
  const tx = ledger.begin();
  for (const [key, value] of Object.entries(entries)) {
    if (value === undefined) tx.delete(key);
    else tx.put(key, value);
  }
  await ledger.commit(tx);
}

function contains(bytes: Uint8Array | undefined, part: Uint8Array): boolean {
  return bytes !== undefined && Buffer.from(bytes).includes(Buffer.from(part));
}
