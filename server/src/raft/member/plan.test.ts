import assert from 'node:assert/strict';
import { test } from 'node:test';
import { storeAt } from '@holdfast/core/cluster/testing/memory-raft';
import { withOnlyMember } from './peers-file.ts';
import { nextStep, progressOf, type ReconcilerView, TRANSFER_AFTER_MS } from './plan.ts';
import { peerUrl, type Registry, withAdmitted, withLeaving, withNewMember, withVote } from './registry.ts';
import { candidate, votersOf } from './testing/registries.ts';

/** A membership that does what the steps say. */
class Cluster {
  registry: Registry;
  members: ReconcilerView['members'];
  leader = 'a';
  ledMs = TRANSFER_AFTER_MS;
  active: string | undefined;
  stores: ReconcilerView['stores'];
  readonly silent = new Set<string>();
  readonly behind = new Set<string>();

  constructor(ids: string, etcdVersion?: string) {
    this.registry = votersOf(ids, etcdVersion);
    this.members = this.registry.nodes.map((node) => ({
      id: node.id,
      peerUrls: [peerUrl(node, 1)],
      isLearner: false,
    }));
  }

  get live(): ReadonlySet<string> {
    return new Set(this.registry.nodes.map(({ pin }) => pin).filter((pin) => !this.silent.has(pin)));
  }

  admit(id: string, wantsVote: boolean, pin = id): void {
    const registry = withAdmitted(
      this.registry,
      candidate(id, this.registry.nodes[0]?.etcdVersion),
      pin,
      this.live,
    );
    this.registry = withVote(registry, id, wantsVote, this.live);
  }

  /** The changes of the membership until the reconciler has nothing to do. */
  settle(): string {
    const changes: string[] = [];
    for (let steps = 0; steps < 100; steps++) {
      const { registry, members, live, active, ledMs, stores } = this;
      const serving = registry.nodes.filter(({ pin, member }) => live.has(pin) && member !== undefined);
      const applied = new Map(serving.map(({ pin }) => [pin, this.behind.has(pin) ? 0 : 5000]));
      const step = nextStep({ registry, members, self: this.leader, live, applied, active, ledMs, stores });
      if (step === undefined) return changes.join(', ');
      if (step.kind === 'record') {
        this.registry = step.registry;
        continue;
      }
      const id =
        step.kind === 'add'
          ? `${step.node.pin}${step.node.serial > 1 ? step.node.serial : ''}`
          : step.memberId;
      changes.push(`${step.kind} ${id}`);
      if (step.kind === 'add')
        this.members = [
          ...members,
          { id, peerUrls: [peerUrl(step.node, step.node.serial)], isLearner: true },
        ];
      if (step.kind === 'promote')
        this.members = members.map((one) => (one.id === id ? { ...one, isLearner: false } : one));
      if (step.kind === 'remove') this.members = members.filter((one) => one.id !== id);
      if (step.kind === 'move-leader') this.leader = step.node.pin;
    }
    assert.fail(`the reconciler does not settle: ${changes.slice(0, 8)}`);
  }
}

test('nodes that join at once share the one learner slot of etcd 3.4, future voters first', () => {
  const cluster = new Cluster('a');
  for (const id of 'xybc') cluster.admit(id, 'bc'.includes(id));
  assert.equal(cluster.settle(), 'add b, promote b, add c, promote c, add x');
});

test('etcd 3.6 gives every non-voter a member', () => {
  const cluster = new Cluster('a', '3.6.1');
  for (const id of 'xy') cluster.admit(id, false);
  assert.equal(cluster.settle(), 'add x, add y');
});

test('a non-voter gives the learner slot to a future voter, and gets a new member afterwards', () => {
  const cluster = new Cluster('a');
  cluster.admit('x', false);
  cluster.settle();
  cluster.admit('b', true);
  assert.equal(cluster.settle(), 'remove x, add b, promote b, add x2');
});

test('a joiner that dies before it has caught up never votes, and does not block the next', () => {
  const cluster = new Cluster('a');
  cluster.admit('b', true);
  cluster.behind.add('b');
  assert.equal(cluster.settle(), 'add b');
  cluster.silent.add('b');
  assert.equal(cluster.settle(), '');
  cluster.admit('c', true);
  assert.equal(cluster.settle(), 'remove b, add c, promote c');
});

test('a node that joins again loses its old member before it gets a new one', () => {
  const cluster = new Cluster('abc');
  cluster.silent.add('c');
  cluster.admit('c', true, 'new');
  assert.equal(cluster.settle(), 'remove c, add new, promote new');
  assert.deepEqual(cluster.registry.removed, ['c']);
});

test('a voter with lost data is replaced once, however often it asks', () => {
  const cluster = new Cluster('abc');
  cluster.registry = withNewMember(withNewMember(cluster.registry, 'c', 'c'), 'c', 'c');
  assert.equal(cluster.settle(), 'remove c, add c2, promote c2');
  assert.equal(withNewMember(cluster.registry, 'c', 'c'), cluster.registry);
});

test('the leader hands over before it is removed, and stays trusted until its member is gone', () => {
  const cluster = new Cluster('ab');
  cluster.registry = withLeaving(cluster.registry, 'a', cluster.live);
  assert.deepEqual(cluster.registry.removed, []);
  assert.equal(cluster.settle(), 'move-leader b, remove a');
  assert.deepEqual(cluster.registry.removed, ['a']);
});

test('a removal waits while it would cost the quorum', () => {
  const cluster = new Cluster('abc');
  cluster.registry = withLeaving(cluster.registry, 'c', cluster.live);
  cluster.silent.add('b');
  assert.equal(cluster.settle(), '');
  cluster.silent.clear();
  assert.equal(cluster.settle(), 'remove c');
});

test('a promotion waits for the copy, and a removal for a majority of complete stores', () => {
  const cluster = new Cluster('ab');
  const stores = new Map([...'ab'].map((pin) => [pin, storeAt(9)]));
  cluster.stores = stores;
  cluster.admit('c', true);
  assert.equal(cluster.settle(), 'add c');
  stores.set('c', storeAt(9));
  assert.equal(cluster.settle(), 'promote c');
  cluster.registry = withLeaving(cluster.registry, 'b', cluster.live, stores);
  stores.set('c', storeAt(9, { state: 'damaged' }));
  assert.equal(cluster.settle(), '');
  stores.set('c', storeAt(9));
  assert.equal(cluster.settle(), 'remove b');
});

test('a damaged store gets a vote only when no voter has data, and no node can give a copy', () => {
  const cluster = new Cluster('a', '3.6.0');
  const stores = new Map([['b', storeAt(9, { state: 'damaged' })]]);
  cluster.stores = stores;
  cluster.admit('b', true);
  cluster.admit('c', false);
  assert.equal(cluster.settle(), 'add b, add c');
  stores.set('a', storeAt(9, { state: 'damaged' }));
  assert.equal(cluster.settle(), '');
  stores.set('a', storeAt(3, { state: 'incomplete' })).set('c', storeAt(9));
  assert.equal(cluster.settle(), '');
  stores.set('c', storeAt(3, { state: 'incomplete' }));
  assert.equal(cluster.settle(), 'promote b');
});

test('leadership follows the active node once that has caught up, and not right after an election', () => {
  const cluster = new Cluster('abc');
  cluster.active = 'c';
  cluster.behind.add('c');
  assert.equal(cluster.settle(), '');
  cluster.behind.clear();
  cluster.ledMs -= 1;
  assert.equal(cluster.settle(), '');
  cluster.ledMs += 1;
  assert.equal(cluster.settle(), 'move-leader c');
});

test('a new leader does not hand over to the active node that was cut off, whose last report it still has', () => {
  const { registry, members, live, ledMs } = new Cluster('abc');
  const report = (term: number, active: boolean) => ({ active, raft: { term, appliedIndex: 9 } });
  const target = (a: ReturnType<typeof report>, c: typeof a) => {
    const reports = new Map(Object.entries({ a, b: report(3, false), c }));
    const step = nextStep({ registry, members, live, ledMs, self: 'b', ...progressOf('b', reports) });
    return step?.kind === 'move-leader' ? step.node.id : step?.kind;
  };
  assert.equal(target(report(2, true), report(3, false)), undefined);
  assert.equal(target(report(2, true), report(3, true)), 'c');
  assert.equal(target(report(3, true), report(3, false)), 'a');
});

test('a learner that --force-new-cluster leaves behind is removed, and its node gets a new member', () => {
  const cluster = new Cluster('a');
  cluster.admit('b', false);
  cluster.settle();
  cluster.registry = withOnlyMember(cluster.registry, 'a', cluster.registry.generation + 1);
  assert.equal(cluster.settle(), 'remove b, add b2');
});
