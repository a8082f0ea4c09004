/**
 * Parses Vault's `raft/peers.json`, which lists the nodes that remain after the quorum is rebuilt, and applies it to the registry
 * (the cluster's list of nodes). The registry's generation rises with each such recovery. Raising a node's `serial` gives it a
 * new etcd member.
 */
import { firstInvisible } from '@holdfast/api/invisible';
import { withoutBom } from '@holdfast/api/text';
import { isObject, parseBool } from '@holdfast/api/values';
import { Fault } from '@holdfast/core/base/refusal';
import { keepsVote, type NodeRecord, quorumOf, type Registry, votes, withoutNodes } from './registry.ts';
import type { LogEnd } from './wal.ts';

/** One entry of `peers.json`. */
export type PeerEntry = {
  readonly id: string;
  readonly address: string;
  readonly nonVoter: boolean;
  /** The operator accepts the loss of the commits after this one. */
  readonly acceptLossAfter?: number;
  /** The hash of the node's public key. Set if the registry knows the node by another ID. */
  readonly pin?: string;
};

const EXAMPLE = '[{"id": "node1", "address": "10.0.0.1:8201", "non_voter": false}]';
const FIELDS: readonly string[] = ['id', 'address', 'non_voter', 'accept_loss_after'];

/** Parses the file. Throws a Fault that names the mistake. */
export function parsePeers(text: string, ownId: string): readonly PeerEntry[] {
  try {
    return readPeers(text, ownId);
  } catch (error) {
    const lines = withoutBom(text).split('\n').map(firstInvisible);
    const at = lines.findIndex(Boolean);
    if (at < 0 || !(error instanceof Fault)) throw error;
    throw new Fault(`${error.message}; line ${at + 1} has the invisible character ${lines[at]}`);
  }
}

/** The entry that lists `node`, matched by pin or else by ID. */
export function entryOf(
  listed: readonly PeerEntry[],
  node: Pick<NodeRecord, 'id' | 'pin'>,
): PeerEntry | undefined {
  return (
    listed.find(({ pin }) => pin === node.pin) ??
    listed.find(({ id, pin }) => pin === undefined && id === node.id)
  );
}

/** The entries that match no node of the registry. */
export function unknownAmong(listed: readonly PeerEntry[], registry: Registry): readonly PeerEntry[] {
  return listed.filter((entry) => !registry.nodes.some((node) => entryOf(listed, node) === entry));
}

/**
 * Whether the listed nodes are too few to change the membership through Raft. A single node does not rely on its copy of
 * the registry, which may have missed the last promotion.
 */
export function needsForce(
  registry: Registry,
  listed: readonly PeerEntry[],
  hasLog: (node: NodeRecord) => boolean = () => true,
): boolean {
  const voters = registry.nodes.filter(votes);
  const left = voters.filter((node) => entryOf(listed, node) !== undefined && hasLog(node));
  return listed.length === 1 || left.length < quorumOf(voters.length);
}

/** The node with the most recent log, by Raft's rule. It has every committed entry that any of them has. */
export function mostRecent(ends: ReadonlyMap<string, LogEnd>): string | undefined {
  const order = [...ends].toSorted(
    ([a, one], [b, other]) => other.term - one.term || other.index - one.index || (a < b ? -1 : 1),
  );
  return order[0]?.[0];
}

/** Returns the registry with only the listed nodes, under their listed IDs, addresses and voter settings. */
export function withListedOnly(registry: Registry, listed: readonly PeerEntry[]): Registry {
  const rest = withoutNodes(
    registry,
    registry.nodes.filter((node) => entryOf(listed, node) === undefined),
  );
  const nodes = rest.nodes.map((node) => {
    // Take the listed address, because the former one may be that of the node that this one was copied from.
    const { id, address, nonVoter } = entryOf(listed, node) ?? node;
    const serial = nonVoter && keepsVote(node) ? node.serial + 1 : node.serial;
    return { ...node, id, address, nonVoter, wantsVote: !nonVoter, leaving: false, serial };
  });
  return { ...rest, nodes };
}

/**
 * Returns the registry after the recovery. Only the first of the listed nodes to call this applies the file. The others leave the
 * registry unchanged, because the cluster may have changed again since.
 */
export function recovered(registry: Registry, listed: readonly PeerEntry[], generation: number): Registry {
  if (registry.generation > generation) return registry;
  return { ...withListedOnly(registry, listed), generation: generation + 1 };
}

/** The registry after the member of `pin` was forced to be the only one. The other listed nodes get new members. */
export function withOnlyMember(registry: Registry, pin: string, generation: number): Registry {
  if (registry.generation >= generation) return registry;
  const nodes = registry.nodes.map((node) =>
    node.pin === pin && node.member !== undefined
      ? {
          ...node,
          serial: node.member.serial,
          damagedMember: undefined,
          member: { ...node.member, voter: true },
        }
      : { ...node, serial: node.serial + 1, member: undefined },
  );
  return { ...registry, generation, forced: generation, nodes };
}

function readPeers(text: string, ownId: string): readonly PeerEntry[] {
  let document: unknown;
  try {
    document = JSON.parse(text.trim());
  } catch {
    throw new Fault(`it is not valid JSON; expected ${EXAMPLE}`);
  }
  if (!Array.isArray(document)) throw new Fault(`expected a list such as ${EXAMPLE}`);
  const listed = document.map(parseEntry);
  for (const [at, { id, address }] of listed.entries()) {
    const twin = listed.slice(0, at).find((other) => other.id === id || other.address === address);
    if (twin !== undefined) throw new Fault(`${twin.id === id ? `"${id}"` : address} is listed twice`);
  }
  if (!listed.some(({ id }) => id === ownId)) throw new Fault(`it does not list this node, "${ownId}"`);
  if (listed.every(({ nonVoter }) => nonVoter)) throw new Fault('it lists no voter');
  return listed;
}

function parseEntry(entry: unknown): PeerEntry {
  const { id, address, non_voter: given = false } = isObject(entry) ? entry : {};
  if (!isObject(entry) || typeof id !== 'string' || typeof address !== 'string') {
    throw new Fault(`each entry needs an "id" and an "address", as in ${EXAMPLE}`);
  }
  const unknown = Object.keys(entry).find((field) => !FIELDS.includes(field));
  if (unknown !== undefined) throw new Fault(`"${id}" has the unknown field "${unknown}"`);
  const hostPort = /^(?:https?:\/\/)?([^\s/]+:(\d{1,5}))\/?$/.exec(address.trim());
  if (hostPort?.[1] === undefined || Number(hostPort[2]) > 65_535) {
    throw new Fault(`the address of "${id}" must be the host and port of its cluster_addr`);
  }
  const nonVoter = typeof given === 'string' ? parseBool(given) : given;
  if (typeof nonVoter !== 'boolean') throw new Fault(`"non_voter" of "${id}" must be true or false`);
  const { accept_loss_after: acceptLossAfter } = entry;
  if (acceptLossAfter !== undefined && typeof acceptLossAfter !== 'number')
    throw new Fault(`"accept_loss_after" of "${id}" must be the number of a commit`);
  return {
    id: id.trim(),
    address: hostPort[1],
    nonVoter,
    ...(acceptLossAfter !== undefined && { acceptLossAfter }),
  };
}
