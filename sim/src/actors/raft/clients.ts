/**
 * Clients of the ledgers of a Raft cluster that runs only the storage layer. Every value is written once, so the log's order
 * decides whether their history is linearizable: each call must fit a commit between its start and its end.
 */
import { type Bytes, text, utf8 } from '@holdfast/core/base/bytes';
import { FencedError, NoFreeSpace } from '@holdfast/core/storage/engine/engine';
import { Conflict } from '@holdfast/core/storage/ledger/ledger';
import type { StandbyLedger } from '@holdfast/core/storage/ledger/standby-ledger';
import type { BareNodes } from '../../world/raft/bare-nodes.ts';
import type { Node } from '../../world/several-nodes.ts';
import type { World } from '../../world/world.ts';

export const KEYS: readonly string[] = ['shared/a', 'shared/b', 'shared/c', 'local/a', 'own/a', 'own/b'];
/** A longer value is identified by this many leading bytes. */
const NAME_BYTES = 16;

export class LedgerClients {
  readonly #world: World;
  readonly #cluster: BareNodes;
  readonly #refused = new Set<string | undefined>();
  #values = 0;

  constructor(world: World, cluster: BareNodes) {
    this.#world = world;
    this.#cluster = cluster;
    cluster.raft.watches.add({ appended: (sequence) => this.#checkRefused(sequence) });
  }

  /** Calls any node that believes it is the writer, or a standby node, without waiting for responses. */
  async run(number: number): Promise<void> {
    const [world, cluster] = [this.#world, this.#cluster];
    const random = world.random(`ledger-client/${number}`);
    for (; world.busy; await world.scheduler.sleep(random.exponential(world.scenario.thinkMs))) {
      const writes = random.chance(0.8);
      const [node] = random
        .shuffled([...cluster.nodes.values()])
        .filter((each) => cluster.termOf(each)?.writes === writes);
      const key = random.pick(KEYS);
      void (writes ? this.write(node, key, random.chance(0.03) ? 5000 : 0) : this.read(node, key));
    }
  }

  newValue(bytes = 0): Bytes {
    return utf8(`value-${++this.#values}`.padEnd(Math.max(NAME_BYTES, bytes), '.'));
  }

  /** Performs a compare-and-swap, and returns whether it was acknowledged. */
  write(node: Node | undefined, key: string, bytes = 0): Promise<boolean> {
    return this.call(node, `write ${key}`, async (ledger) => {
      const [from, value, tx] = [this.#cluster.raft.log.last, this.newValue(bytes), ledger.begin()];
      const before = nameOf(await tx.get(key));
      tx.put(key, value);
      await ledger.commit(tx).catch((error: unknown) => {
        if ([NoFreeSpace, Conflict, FencedError].some((kind) => error instanceof kind))
          this.#refused.add(nameOf(value));
        this.#checkRefused(from);
        throw error;
      });
      const values = this.#valuesSince(from, key);
      const at = values.indexOf(nameOf(value));
      if (at < 0) this.#world.violate('R1', `${nameOf(value)} was acknowledged, and the log lacks it`);
      else if (values[at - 1] !== before)
        this.#world.violate(
          'R32',
          `${values[at]} was written over ${before}, and replaces ${values[at - 1]}`,
        );
    });
  }

  read(node: Node | undefined, key: string): Promise<boolean> {
    return this.call(node, `read ${key}`, async (ledger) => {
      const from = this.#cluster.raft.log.last;
      const isOwn = key.startsWith('own/');
      const [own] = await ledger.catchUp(isOwn ? [key] : []);
      const tx = ledger.begin();
      const value = nameOf(isOwn ? own : await tx.get(key));
      await ledger.validate(tx, true);
      if (!this.#valuesSince(from, key).includes(value))
        this.#world.violate('R38', `${node?.name} reads ${value} at ${key} after commit ${from}`);
    });
  }

  /** Runs `work` on a node and returns whether it succeeded. It is abandoned if the node's process ends. */
  async call(
    node: Node | undefined,
    what: string,
    work: (ledger: StandbyLedger) => Promise<void>,
  ): Promise<boolean> {
    const [world, term] = [this.#world, this.#cluster.termOf(node)];
    if (node === undefined || term === undefined) return false;
    const { promise: death, reject } = Promise.withResolvers<never>();
    const died = () => reject(new Error('the node has died'));
    node.owed.add(died);
    try {
      await Promise.race([work(term.ledger), death]);
      world.count(`ledger ${what.split(' ')[0]}`);
      return true;
    } catch (error) {
      this.#cluster.options.watch.log(this.#cluster, 'info', node.name, `${what} failed`, {
        error: String(error),
      });
      return false;
    } finally {
      node.owed.delete(died);
    }
  }

  #valuesSince(sequence: number, key: string): readonly (string | undefined)[] {
    return this.#cluster.raft.log.states.slice(sequence).map(({ entries }) => nameOf(entries.get(key)));
  }

  #checkRefused(from: number): void {
    const written = KEYS.flatMap((key) => this.#valuesSince(from, key)).find((value) =>
      this.#refused.has(value),
    );
    if (written !== undefined) this.#world.violate('R32', `${written} was refused, and yet written`);
  }
}

function nameOf(value: Bytes | undefined): string | undefined {
  return value && text(value.subarray(0, NAME_BYTES));
}
