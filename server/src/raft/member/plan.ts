/**
 * Plans the next step that makes etcd's membership match the registry, which is the desired list of nodes. Nodes are identified
 * by pin (a hash of their public key), and a node whose `serial` was raised gets a new etcd member. Each step is a single write,
 * and follows from the state alone, so the reconciler, which executes the steps, may crash or move to another node between any
 * two. `stores` has the state of each node's local copy of the data, which decides whether it may be promoted or removed.
 */
import { isDeepStrictEqual } from 'node:util';
import { isCurrent, isLastResort, whyNoStoreMajority } from '@holdfast/core/cluster/membership/store-quorum';
import type { EtcdMember } from '../../storage/etcd/api.ts';
import {
  hasDamagedMember,
  keepsVote,
  type LivePins,
  type NodeRecord,
  peerUrl,
  quorumOf,
  type Registry,
  type Stores,
  votes,
  withNode,
  withoutNodes,
} from './registry.ts';
import type { Report } from './status.ts';

/** The most learners with etcd 3.6 or later. etcd 3.4 and 3.5 allow only one. */
export const LEARNERS_MAX = 32;
/** A learner that trails the leader by more entries would delay commits if it voted. */
const TRAILING_ENTRIES_MAX = 1000;
/**
 * How long a new etcd leader waits before it transfers its leadership, ms. It is longer than the takeover that may follow an
 * election.
 */
export const TRANSFER_AFTER_MS = 4000;

export type ReconcilerView = {
  readonly registry: Registry;
  readonly members: readonly Pick<EtcdMember, 'id' | 'peerUrls' | 'isLearner'>[];
  /** The pin of this node, whose member is etcd's leader. */
  readonly self: string;
  readonly live: LivePins;
  /** The applied Raft index of each member that serves, by pin. */
  readonly applied: ReadonlyMap<string, number>;
  readonly stores?: Stores;
  /** The pin of the active node. */
  readonly active: string | undefined;
  /** For how long this member has been the leader, divided by `performance_multiplier`. */
  readonly ledMs: number;
};

/** A step: 'record' writes the registry, and the others change etcd's membership or its leader. */
export type Step =
  | { readonly kind: 'record'; readonly registry: Registry }
  | { readonly kind: 'add'; readonly node: NodeRecord }
  | { readonly kind: 'promote' | 'move-leader'; readonly node: NodeRecord; readonly memberId: string }
  | { readonly kind: 'remove'; readonly memberId: string };

/** Returns the most urgent step, or undefined if there is nothing to do. */
export function nextStep(view: ReconcilerView): Step | undefined {
  return (
    record(view) ??
    stepDownIfDamaged(view) ??
    removal(view) ??
    promotion(view) ??
    addition(view) ??
    leadership(view)
  );
}

/**
 * Summarizes the nodes' reports, by pin, for the leader `self`. Only those of its own term count: the last report of a former
 * leader outlives the election, and etcd drops every write while it tries to hand over to a member that is gone.
 */
export function progressOf(
  self: string,
  reports: ReadonlyMap<string, Pick<Report, 'active' | 'raft'>>,
): Pick<ReconcilerView, 'applied' | 'active'> {
  const own = reports.get(self);
  const current = [...reports].flatMap(([pin, { active, raft }]) =>
    raft !== undefined && raft.term === own?.raft?.term ? [{ pin, active, index: raft.appliedIndex }] : [],
  );
  return {
    applied: new Map(current.map(({ pin, index }) => [pin, index])),
    active: own?.active ? self : current.find(({ active }) => active)?.pin,
  };
}

/** The voter that should lead when this node no longer does: the active node if it can. */
export function successor({
  registry,
  self,
  applied,
  active,
}: Omit<ReconcilerView, 'members' | 'live' | 'ledMs'>): NodeRecord | undefined {
  const able = registry.nodes.filter((node) => node.pin !== self && keepsVote(node) && applied.has(node.pin));
  const progress = ({ pin }: NodeRecord) => applied.get(pin) ?? 0;
  return able.find(({ pin }) => pin === active) ?? able.toSorted((a, b) => progress(b) - progress(a))[0];
}

/** Whether the registry asks for nothing that a reconciler could do soon. */
export function isSettled(registry: Registry, live: LivePins): boolean {
  return registry.nodes.every(
    (node) =>
      !node.leaving &&
      (node.member?.serial ?? node.serial) === node.serial &&
      (votes(node) || !node.wantsVote || !live.has(node.pin)),
  );
}

/** Brings the registry's `member` fields up to date. All later rules rely on them. */
function record({ registry, members }: ReconcilerView): Step | undefined {
  for (const node of registry.nodes) {
    const [member] = [node.serial, node.member?.serial ?? node.serial].flatMap((serial) =>
      members
        .filter(({ peerUrls }) => peerUrls.includes(peerUrl(node, serial)))
        .map(({ id, isLearner }) => ({ id, serial, voter: !isLearner })),
    );
    if (member === undefined && node.leaving)
      return { kind: 'record', registry: withoutNodes(registry, [node]) };
    if (!isDeepStrictEqual(member, node.member)) {
      return { kind: 'record', registry: withNode(registry, node.pin, { member }) };
    }
  }
  return undefined;
}

/** Moves the leadership away from a damaged member, because a leader sends its database to each member that is new or far behind. */
function stepDownIfDamaged(view: ReconcilerView): Step | undefined {
  const isDamaged = view.registry.nodes.some((node) => node.pin === view.self && hasDamagedMember(node));
  return isDamaged ? moveTo(successor(view)) : undefined;
}

function removal(view: ReconcilerView): Step | undefined {
  const { registry, members, self } = view;
  const owner = (id: string) => registry.nodes.find((node) => node.member?.id === id);
  const unwanted = members.filter(({ id }) => {
    const node = owner(id);
    return node === undefined || node.leaving || node.member?.serial !== node.serial;
  });
  for (const { id, isLearner } of unwanted) {
    if (owner(id)?.pin === self) continue;
    const rest = voterIds(view).filter((other) => other !== id);
    if (isLearner || (hasQuorum(view, rest) && hasStoreMajority(view, rest)))
      return { kind: 'remove', memberId: id };
  }
  // A leader that removes itself leaves the cluster without one until an election.
  return unwanted.some(({ id }) => owner(id)?.pin === self) ? moveTo(successor(view)) : undefined;
}

function promotion(view: ReconcilerView): Step | undefined {
  for (const node of view.registry.nodes) {
    const { member } = node;
    if (member === undefined || member.voter || member.serial !== node.serial || !node.wantsVote) continue;
    if (
      hasCaughtUp(view, node) &&
      hasStoreToVote(view, node) &&
      hasQuorum(view, [...voterIds(view), member.id])
    ) {
      return { kind: 'promote', node, memberId: member.id };
    }
  }
  return undefined;
}

/**
 * Chooses the next learner to add. Learner slots go to future voters first, and never stay with a silent node while another
 * waits.
 */
function addition({ registry, members, live }: ReconcilerView): Step | undefined {
  const rank = (node: NodeRecord) => (!live.has(node.pin) ? 0 : node.wantsVote ? 2 : 1);
  const [node] = registry.nodes
    .filter((one) => one.member === undefined && live.has(one.pin))
    .toSorted((a, b) => rank(b) - rank(a));
  if (node === undefined) return undefined;
  const slots = registry.etcdMinor >= 6 ? LEARNERS_MAX : 1;
  if (members.filter(({ isLearner }) => isLearner).length < slots) return { kind: 'add', node };
  const [holder] = registry.nodes
    .filter((one) => one.member?.voter === false && rank(one) < rank(node))
    .toSorted((a, b) => rank(a) - rank(b));
  return (
    holder && { kind: 'record', registry: withNode(registry, holder.pin, { serial: holder.serial + 1 }) }
  );
}

/**
 * Moves the leadership to the active node. A commit on the leader's own node saves a round trip. A transfer is another election,
 * though: right after one it would interrupt a takeover, or go back to a node that has just been too slow to lead.
 */
function leadership(view: ReconcilerView): Step | undefined {
  if (view.ledMs < TRANSFER_AFTER_MS) return undefined;
  const node = successor(view);
  return node !== undefined && node.pin === view.active && hasCaughtUp(view, node) ? moveTo(node) : undefined;
}

function moveTo(node: NodeRecord | undefined): Step | undefined {
  return node?.member && { kind: 'move-leader', node, memberId: node.member.id };
}

function hasCaughtUp({ applied, self }: ReconcilerView, { pin }: NodeRecord): boolean {
  const index = applied.get(pin);
  return index !== undefined && (applied.get(self) ?? 0) - index <= TRAILING_ENTRIES_MAX;
}

function hasStoreToVote({ registry, stores }: ReconcilerView, { pin }: NodeRecord): boolean {
  if (stores === undefined) return true;
  const [store, all] = [stores.get(pin), [...stores.values()]];
  const voters = registry.nodes.filter(votes).map((voter) => stores.get(voter.pin));
  return isCurrent(store, all) || isLastResort(store, voters, all);
}

function hasStoreMajority({ registry, stores }: ReconcilerView, voters: readonly string[]): boolean {
  if (stores === undefined) return true;
  const storeOf = (id: string) =>
    stores.get(registry.nodes.find(({ member }) => member?.id === id)?.pin ?? '');
  return whyNoStoreMajority(voters.map(storeOf), [...stores.values()]) === undefined;
}

function voterIds({ members }: ReconcilerView): readonly string[] {
  return members.filter(({ isLearner }) => !isLearner).map(({ id }) => id);
}

function hasQuorum({ registry, applied }: ReconcilerView, voters: readonly string[]): boolean {
  const serving = registry.nodes.filter(
    ({ pin, member }) => member && voters.includes(member.id) && applied.has(pin),
  );
  return serving.length >= quorumOf(voters.length);
}
