/** The clients of one run, at every node: some share registers, others write keys and tokens of their own. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Site } from '../../../tools/cluster/builder.ts';
import type { Load } from '../../../tools/cluster/load.ts';
import { until, untilNone } from '../../../tools/cluster/node.ts';
import type { History } from '../history.ts';
import { startLoad } from '../load.ts';
import { Random } from '../random.ts';
import { Wire } from '../wire.ts';
import type { World } from '../world.ts';
import { Registers, type SendToNode } from './registers.ts';

/** Writes a second to each node. A slow machine gets fewer: each waits for the one before. */
const RATE = 20;
/** More than the clients of a node have under way: some of these writes began after the call of `write`. */
const WRITES = 3;

export class Clients {
  readonly registers: Registers;
  /** The longest time in which no node acknowledged a write to a register. */
  pauseMs = 0;
  readonly #loads: Load[] = [];
  readonly #wires: Wire[] = [];
  /** Acknowledged writes to registers, by node. */
  readonly #written = new Map<string, number>();
  #writtenAt = performance.now();

  /** `history` takes the keys and tokens that are written once. No two runs share a `folder`. */
  constructor(world: World, sites: readonly Site[], history: History, folder: string) {
    const seed = () => world.random.between(1, 2 ** 31);
    const doors = sites.map((site) => {
      const { name, host, apiPort } = site.node;
      const address = `${host}:${apiPort}`;
      const options = { name: `${folder}/${name}`, clients: 0, rate: RATE, waitingMax: 1, tokens: 0.2 };
      this.#loads.push(startLoad(world, { name, site, clients: { address } }, history, seed(), options));
      return this.#doorTo(site, address, folder);
    });
    this.registers = new Registers(doors, new Random(seed()), sleep);
    world.after(() => {
      this.#hangUp();
      return this.registers.stop();
    });
  }

  /** Waits until each of `nodes` has acknowledged further writes. */
  async write(nodes: readonly string[]): Promise<void> {
    this.#written.clear();
    const isIdle = (name: string) => (this.#written.get(name) ?? 0) < WRITES;
    await untilNone('nodes without new writes', async () => nodes.filter(isIdle));
  }

  /** Waits for the last responses, then reads the registers through every node. */
  async end(): Promise<void> {
    await Promise.all([this.registers, ...this.#loads].map((clients) => clients.stop()));
    await until('every node reads', () => this.registers.readAll());
    this.#hangUp();
  }

  #hangUp(): void {
    for (const wire of this.#wires) wire.close();
  }

  #doorTo({ node, rootToken }: Site, address: string, folder: string): SendToNode {
    const wire = new Wire({ address, caFile: node.tls.caFile });
    this.#wires.push(wire);
    return async (key, body) => {
      try {
        const answer = await wire.call(
          body === undefined ? 'GET' : 'POST',
          `secret/data/${folder}/${key}`,
          rootToken,
          body,
        );
        if (body !== undefined && answer.status === 200) this.#noteWrite(node.name);
        return answer;
      } catch (error) {
        // A request without a connection did nothing, as one that got 503.
        const unsent = error instanceof Error && 'code' in error && error.code === 'ECONNREFUSED';
        return unsent ? { status: 503, json: {} } : undefined;
      }
    };
  }

  #noteWrite(node: string): void {
    const now = performance.now();
    this.pauseMs = Math.max(this.pauseMs, now - this.#writtenAt);
    this.#writtenAt = now;
    this.#written.set(node, (this.#written.get(node) ?? 0) + 1);
  }
}
