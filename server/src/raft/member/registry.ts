/**
 * The node registry: which nodes belong to the cluster, and which should vote. It is one document in etcd, and every node keeps a
 * copy on disk. The functions here are its pure changes; `plan.ts` moves etcd's membership towards it.
 *
 * Invariants
 *   -    A node is trusted exactly while its pin (the hash of its public key) is in `nodes`. It stays there until its etcd member is gone, because the
 *        removal of the member may need its vote.
 *   -    An etcd member that lost its data is never started again: it may have voted. The node asks for the next `serial`.
 */
import { isObject } from '@holdfast/api/values';
import { badRequest, Fault } from '@holdfast/core/base/refusal';
import { isStoreMajorityPending, whyNoStoreMajority } from '@holdfast/core/cluster/membership/store-quorum';
import type { RaftCandidate } from '@holdfast/core/model/ha/raft';
import type { StoreStatus } from '@holdfast/core/storage/ledger/member/store-status';
import { minorOf, unsafePatchWarning, versionProblem } from './versions.ts';

const FORMAT = 1;
/** How many removed nodes are remembered. An older one is still refused, but is no longer told why. */
const REMOVED_MAX = 256;

export type NodeRecord = RaftCandidate & {
  /** SHA-256 of the public key in its certificate, hex. A node that joins again has another. */
  readonly pin: string;
  readonly wantsVote: boolean;
  readonly leaving: boolean;
  /** The serial number of the etcd member that the node should have. It grows with each replacement. */
  readonly serial: number;
  /** The member that it has, as the reconciler last saw it. */
  readonly member?: { readonly id: string; readonly serial: number; readonly voter: boolean } | undefined;
  /** The ID of its last member that differed from the others. */
  readonly damagedMember?: string | undefined;
};

export type Registry = {
  readonly format: typeof FORMAT;
  /** Counts recoveries with `peers.json`. */
  readonly generation: number;
  /** The generation of the last recovery without a quorum. */
  readonly forced?: number;
  /** Counts changes. */
  readonly version: number;
  /** The minor version of etcd at which the cluster runs. */
  readonly etcdMinor: number;
  readonly nodes: readonly NodeRecord[];
  /** Pins of removed nodes, the latest last. */
  readonly removed: readonly string[];
};

/** The fields by which two registries are ordered. */
export type RegistryVersion = Pick<Registry, 'generation' | 'version'>;

/** The pins of the nodes that respond. */
export type LivePins = ReadonlySet<string>;

/** The stores of the nodes that respond, by pin. Undefined while the cluster keeps its data in etcd: then every voter has it. */
export type Stores = ReadonlyMap<string, StoreStatus | undefined> | undefined;

export function firstRegistry(founder: RaftCandidate, pin: string): Registry {
  const nodes = [{ ...founder, nonVoter: false, pin, wantsVote: true, leaving: false, serial: 1 }];
  return {
    format: FORMAT,
    generation: 0,
    version: 0,
    etcdMinor: minorOf(founder.etcdVersion),
    nodes,
    removed: [],
  };
}

/** Checks the format version of a parsed registry. Throws Fault if it is unknown. */
export function asRegistry(document: unknown): Registry {
  if (!isObject(document) || document['format'] !== FORMAT) {
    throw new Fault('the Raft node registry was written by a newer version of Holdfast: upgrade this node');
  }
  // Only nodes of the cluster write this format.
  return document as Registry;
}

export function isNewer(one: RegistryVersion, other: RegistryVersion): boolean {
  return (one.generation - other.generation || one.version - other.version) > 0;
}

/** A string that is equal for registries with the same voting members. A recovery may shorten the log, so it counts as a change. */
export function votersKey({ generation, nodes }: Registry): string {
  const names = nodes.flatMap((node) => (node.member?.voter ? memberName(node, node.member.serial) : []));
  return [generation, ...names.sort()].join(' ');
}

/** Returns the notice that a removed node gets instead of the registry: it learns of its removal, and nothing else. */
export function removalNotice(registry: Registry, pin: string): Registry {
  return { ...registry, nodes: [], removed: [pin] };
}

export function isRemovalNotice(registry: Registry): boolean {
  return registry.nodes.length === 0;
}

/** The name of an etcd member, and of its socket. The URL names no host, so a node's address may change. */
export function memberName({ pin }: Pick<NodeRecord, 'pin'>, serial: number): string {
  return `${pin.slice(0, 12)}:${serial}`;
}

export function peerUrl(node: Pick<NodeRecord, 'pin'>, serial: number): string {
  return `unix://${memberName(node, serial)}`;
}

export function nodeWithPin(registry: Registry, pin: string): NodeRecord | undefined {
  return registry.nodes.find((node) => node.pin === pin);
}

/** Throws if the node's ID has changed. Only a recovery gives the member in `folder` another ID. */
export function mustKeepId(node: NodeRecord, id: string, folder: string): void {
  if (node.id === id) return;
  throw new Fault(
    `node_id is "${id}", but the Raft data in ${folder} belongs to node "${node.id}": set node_id back, or list the new ID in peers.json and rebuild the quorum`,
  );
}

/** Whether the node's etcd member is a voter. */
export function votes(node: NodeRecord): boolean {
  return node.member?.voter === true;
}

/** Whether the node votes, and is meant to keep voting. */
export function keepsVote(node: NodeRecord): boolean {
  return votes(node) && !node.leaving && node.member?.serial === node.serial;
}

export function quorumOf(voters: number): number {
  return Math.floor(voters / 2) + 1;
}

export function withNode(registry: Registry, pin: string, change: Partial<NodeRecord>): Registry {
  return {
    ...registry,
    nodes: registry.nodes.map((node) => (node.pin === pin ? { ...node, ...change } : node)),
  };
}

export function withoutNodes(registry: Registry, gone: readonly NodeRecord[]): Registry {
  return withEtcdMinor({
    ...registry,
    nodes: registry.nodes.filter((node) => !gone.includes(node)),
    removed: [...registry.removed, ...gone.map(({ pin }) => pin)].slice(-REMOVED_MAX),
  });
}

/**
 * Adds a joining node. A silent node with the same ID is replaced: it lost its directory, or never got the response to its join.
 * One that is `starting` was admitted a moment ago and cannot respond yet, so only a repetition of its own join replaces it.
 */
export function withAdmitted(
  registry: Registry,
  candidate: RaftCandidate,
  pin: string,
  live: LivePins,
  starting: LivePins = new Set(),
  stores?: Stores,
): Registry {
  if (nodeWithPin(registry, pin) !== undefined) return registry;
  const isCandidate = ({ id, address }: NodeRecord) => id === candidate.id && address === candidate.address;
  const running = registry.nodes.filter(
    (node) => live.has(node.pin) || (starting.has(node.pin) && !isCandidate(node)),
  );
  for (const { id, address } of running) {
    if (id === candidate.id) {
      throw badRequest(
        `node_id "${id}" is in use by the running node at ${address}: give each node its own node_id`,
      );
    }
    if (address === candidate.address) {
      throw badRequest(
        `cluster address ${address} is in use by the running node "${id}": give each node its own cluster_addr`,
      );
    }
  }
  const replaced = registry.nodes.filter(({ id }) => id === candidate.id);
  for (const node of replaced.filter(keepsVote)) assertStoresWithout(registry, node, stores, 'replace');
  const rest = withoutNodes(registry, replaced);
  const problem = versionProblem(candidate, rest);
  if (problem !== undefined) throw badRequest(problem);
  const unsafe = unsafePatchWarning(candidate.etcdVersion);
  if (unsafe !== undefined) throw badRequest(`node "${candidate.id}": ${unsafe}`);
  return {
    ...rest,
    nodes: [...rest.nodes, { ...candidate, pin, wantsVote: false, leaving: false, serial: 1 }],
  };
}

/** Makes a node a voter or a non-voter. etcd cannot demote a member, so a voter that loses its vote gets a new one. */
export function withVote(
  registry: Registry,
  id: string,
  wantsVote: boolean,
  live: LivePins,
  stores?: Stores,
): Registry {
  const node = nodeWithId(registry, id);
  if (wantsVote || !keepsVote(node)) return withNode(registry, node.pin, { wantsVote });
  assertQuorumWithout(registry, node, live, 'demote');
  assertStoresWithout(registry, node, stores, 'demote');
  return withNode(registry, node.pin, { wantsVote, serial: node.serial + 1 });
}

/** Marks the node `id` for removal. Throws Refusal 400 if the rest would lack a quorum, or enough complete copies of the data. */
export function withLeaving(registry: Registry, id: string, live: LivePins, stores?: Stores): Registry {
  const node = nodeWithId(registry, id);
  if (keepsVote(node)) assertQuorumWithout(registry, node, live, 'remove');
  // A non-voter may have one of the few complete stores.
  if (keepsVote(node) || stores?.get(node.pin)?.state === 'complete')
    assertStoresWithout(registry, node, stores, 'remove');
  return withNode(registry, node.pin, { leaving: true, wantsVote: false });
}

/** Updates what a node reports about itself after a start. Whether it is a non-voter is the operator's decision by then. */
export function withNodeDetails(registry: Registry, pin: string, self: RaftCandidate): Registry {
  const { address, version, upgradeVersion, zone, etcdVersion } = self;
  return withEtcdMinor(withNode(registry, pin, { address, version, upgradeVersion, zone, etcdVersion }));
}

/** Asks for a new member in place of `memberId`, whose data is lost. */
export function withNewMember(registry: Registry, pin: string, memberId: string): Registry {
  const node = nodeWithPin(registry, pin);
  if (node?.member?.id !== memberId || node.member.serial !== node.serial) return registry;
  return withNode(registry, pin, { serial: node.serial + 1 });
}

/** Marks a member that differs from the others for replacement, unless no other voter would be left to copy from. */
export function withDamagedMember(registry: Registry, memberId: string): Registry {
  const node = registry.nodes.find(({ member }) => member?.id === memberId);
  if (node === undefined || !registry.nodes.some((other) => other !== node && keepsVote(other)))
    return registry;
  return withNode(withNewMember(registry, node.pin, memberId), node.pin, { damagedMember: memberId });
}

export function hasDamagedMember({ member, damagedMember }: NodeRecord): boolean {
  return member !== undefined && member.id === damagedMember;
}

export function nodeWithId(registry: Registry, id: string): NodeRecord {
  const node = registry.nodes.find((one) => one.id === id);
  if (node === undefined) throw badRequest(`node "${id}" is not in the Raft configuration`);
  return node;
}

/** Whether a change that takes the vote of the node `id` should wait for the next reports. */
export function areStoresPending(registry: Registry, id: string, stores: Stores): boolean {
  return (
    stores !== undefined && isStoreMajorityPending(storesWithout(registry, id, stores), [...stores.values()])
  );
}

function storesWithout(registry: Registry, id: string, stores: NonNullable<Stores>) {
  return registry.nodes.filter((node) => node.id !== id && keepsVote(node)).map(({ pin }) => stores.get(pin));
}

function withEtcdMinor(registry: Registry): Registry {
  const oldest = Math.min(...registry.nodes.map((node) => minorOf(node.etcdVersion)));
  return { ...registry, etcdMinor: Math.max(registry.etcdMinor, oldest) };
}

function assertStoresWithout(registry: Registry, node: NodeRecord, stores: Stores, operation: string): void {
  const why = stores && whyNoStoreMajority(storesWithout(registry, node.id, stores), [...stores.values()]);
  if (why !== undefined) throw badRequest(`cannot ${operation} node "${node.id}": ${why}`);
}

function assertQuorumWithout(registry: Registry, node: NodeRecord, live: LivePins, operation: string): void {
  const rest = registry.nodes.filter((other) => other !== node && keepsVote(other));
  const reachable = rest.filter(({ pin }) => live.has(pin)).length;
  if (reachable >= quorumOf(rest.length)) return;
  const why =
    rest.length === 0
      ? 'it is the only voter'
      : `only ${reachable} of the other ${rest.length} voters can be reached, which is not a quorum`;
  throw badRequest(`cannot ${operation} node "${node.id}": ${why}`);
}
