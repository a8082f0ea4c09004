/** Clients of a cluster of three nodes in one process, on a pretended clock, while nodes and store fail. */
import { type Node, SeveralNodes } from '../core/src/testing/several-nodes.ts';
import { turn } from '../core/src/testing/stage.ts';
import type { AnyJson } from '../tools/cluster/api.ts';
import type { Operation } from './linearizable.ts';
import { Random } from './random.ts';

const CLIENTS = 5;
const KEYS = 2;
const FAULTS_A_RUN = 3;

type Fault = (nodes: SeveralNodes, active: Node, last: (msMax: number) => Promise<void>) => Promise<void>;

const FAULTS: Readonly<Record<string, Fault>> = {
  async 'the active node is cut off from the store'({ leases }, active, last) {
    leases.cut.add(active.name);
    await last(4000);
    leases.cut.clear();
  },
  async 'a standby is cut off from the store'({ leases, nodes }, active, last) {
    for (const node of nodes.filter((some) => some !== active).slice(0, 1)) leases.cut.add(node.name);
    await last(4000);
    leases.cut.clear();
  },
  async 'the active node stands still'(_, active, last) {
    active.standStill();
    await last(4000);
    active.goOn();
  },
  async 'the active node steps down'(nodes, active) {
    await nodes.settle(nodes.call(active, 'update', 'sys/step-down'));
  },
  async 'the store goes back to an older state'(nodes, _, last) {
    const replica = nodes.disk.clone();
    await last(200);
    nodes.disk = replica;
  },
};

/** What clients were told in the run `seed`, and which faults there were. */
export async function historyOfNodes(
  seed: number,
): Promise<{ readonly history: readonly Operation[]; readonly faults: readonly string[] }> {
  const random = new Random(seed);
  const nodes = new SeveralNodes();
  await nodes.begin();
  const [first] = nodes.nodes as [Node];
  const mount = { type: 'kv', options: { version: '2' } };
  await nodes.settle(nodes.call(first, 'update', 'sys/mounts/secret', mount));
  const clients = new Clients(nodes, random);
  const pass = async (ms: number): Promise<void> => {
    const end = nodes.env.clock.monotonic() + ms;
    while (nodes.env.clock.monotonic() < end) {
      for (let turns = random.between(1, 12); turns > 0; turns--) await turn();
      await nodes.env.clock.advance(random.between(1, 25));
    }
  };
  const faults: string[] = [];
  for (let at = 0; at < FAULTS_A_RUN; at++) {
    await pass(random.between(200, 2500));
    const [name, make] = random.pick(Object.entries(FAULTS));
    faults.push(name);
    await make(nodes, nodes.active() ?? first, (msMax) => pass(random.between(1, msMax)));
  }
  await pass(random.between(200, 2500));
  const history = await clients.end();
  await nodes.close();
  return { history, faults };
}

class Clients {
  readonly #nodes: SeveralNodes;
  readonly #random: Random;
  readonly #history: Operation[] = [];
  readonly #running: readonly Promise<void>[];
  /** Each call and each answer has a moment of its own. */
  #moment = 0;
  #over = false;

  constructor(nodes: SeveralNodes, random: Random) {
    this.#nodes = nodes;
    this.#random = random;
    this.#running = Array.from({ length: CLIENTS }, (_, client) => this.#run(client));
  }

  /** Ends them, and reads every key through every node. */
  async end(): Promise<readonly Operation[]> {
    this.#over = true;
    await this.#nodes.settle(Promise.all(this.#running));
    for (const node of this.#nodes.nodes) {
      for (let key = 0; key < KEYS; key++) {
        const found = await this.#nodes.settle(this.#read(node, CLIENTS, `${key}`));
        if (found === undefined) throw new Error(`${node.name} does not read when all is well again`);
      }
    }
    return this.#history;
  }

  async #run(client: number): Promise<void> {
    const random = this.#random;
    /** The last version of each key that this client heard of. */
    const heard = new Map<string, number>();
    for (let at = 0; !this.#over; at++) {
      const node = random.pick(this.#nodes.nodes);
      const key = `${random.between(0, KEYS - 1)}`;
      const cas = random.chance(0.5) ? (heard.get(key) ?? 0) : undefined;
      const version = random.chance(0.4)
        ? await this.#read(node, client, key)
        : await this.#write(node, client, key, `${client}.${at}`, cas);
      if (version !== undefined) heard.set(key, version);
      await this.#nodes.env.timers.sleep(random.between(1, 40));
    }
  }

  /** Gives the version, unless the answer tells none. */
  async #read(node: Node, client: number, key: string): Promise<number | undefined> {
    const call = ++this.#moment;
    const { status, json } = await this.#nodes.call(node, 'read', `secret/data/${key}`);
    if (status !== 200 && status !== 404) return undefined;
    const found = status === 200 ? (json['data'] as AnyJson) : undefined;
    const version: number = found?.metadata.version ?? 0;
    const value: string = found?.data.value ?? '';
    const end = ++this.#moment;
    this.#history.push({ client, key, kind: 'read', fate: 'done', value, version, call, end });
    return version;
  }

  async #write(
    node: Node,
    client: number,
    key: string,
    value: string,
    cas: number | undefined,
  ): Promise<number | undefined> {
    const asked = { client, key, kind: 'write', value, ...(cas !== undefined && { cas }) } as const;
    const call = ++this.#moment;
    const body = { data: { value }, options: cas === undefined ? {} : { cas } };
    const { status, json } = await this.#nodes.call(node, 'update', `secret/data/${key}`, body);
    // What did nothing is left out: a read that finds its value then fits no order.
    if (status === 503) return undefined;
    const version: number | undefined = status === 200 ? (json['data'] as AnyJson).version : undefined;
    const fate = status === 200 ? 'done' : status === 400 ? 'mismatch' : 'unknown';
    this.#history.push({ ...asked, fate, version: version ?? 0, call, end: ++this.#moment });
    return version;
  }
}
