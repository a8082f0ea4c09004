/** Clients of a cluster of three nodes in one process, on a simulated clock, while nodes and store fail. */

import { Refusal } from '../../../core/src/base/refusal.ts';
import { untilIdle } from '../../../core/src/base/testing/env.ts';
import { type Node, SeveralNodes } from '../../../core/src/testing/several-nodes.ts';
import type { Operation } from '../linearizable.ts';
import { Random } from '../random.ts';
import { Registers, type SendToNode } from './registers.ts';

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
    active.pause();
    await last(4000);
    active.resume();
  },
  async 'the active node steps down'(nodes, active) {
    await nodes.settle(nodes.call(active, 'update', 'sys/step-down').catch(answerTo));
  },
  async 'the store goes back to an older state'(nodes, _, last) {
    const replica = nodes.disk.clone();
    await last(200);
    nodes.disk = replica;
  },
};

/** A node refuses a request that it can neither run nor forward. Its listener turns the refusal into this response. */
function answerTo(error: unknown): Awaited<ReturnType<SendToNode>> {
  if (!(error instanceof Refusal)) throw error;
  return { status: error.status, json: { errors: error.errors } };
}

/** Returns the client history and the faults of the run `seed`. */
export async function historyOfNodes(
  seed: number,
): Promise<{ readonly history: readonly Operation[]; readonly faults: readonly string[] }> {
  const random = new Random(seed);
  // Drawn first, so that the seed alone decides them: the clients draw in the order of their answers.
  const faults = Array.from({ length: FAULTS_A_RUN }, () => random.pick(Object.entries(FAULTS)));
  const nodes = new SeveralNodes();
  await nodes.begin();
  const [first] = nodes.nodes as [Node];
  const mount = { type: 'kv', options: { version: '2' } };
  await nodes.settle(nodes.call(first, 'update', 'sys/mounts/secret', mount));
  const doors = nodes.nodes.map(
    (node): SendToNode =>
      (key, body) =>
        nodes.call(node, body === undefined ? 'read' : 'update', `secret/data/${key}`, body).catch(answerTo),
  );
  const clients = new Registers(doors, random, (ms) => nodes.env.timers.sleep(ms));
  const pass = async (ms: number): Promise<void> => {
    const end = nodes.env.clock.monotonic() + ms;
    while (nodes.env.clock.monotonic() < end) {
      for (let turns = random.between(1, 12); turns > 0; turns--) await untilIdle();
      await nodes.env.clock.advance(random.between(1, 25));
    }
  };
  for (const [, make] of faults) {
    await pass(random.between(200, 2500));
    await make(nodes, nodes.active() ?? first, (msMax) => pass(random.between(1, msMax)));
  }
  await pass(random.between(200, 2500));
  await nodes.settle(clients.stop());
  if (!(await nodes.settle(clients.readAll())))
    throw new Error('a node does not read when all is well again');
  await nodes.close();
  return { history: clients.history, faults: faults.map(([name]) => name) };
}
