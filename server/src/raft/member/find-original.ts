/**
 * Looks for evidence that a starting node runs on a copy of another node's directory: the original responds, or the cluster that
 * its `peers.json` would replace is still running. This runs before the node listens, so it cannot reach itself. Silence proves
 * nothing, because a real move or loss looks the same. A pin, the hash of a public key, identifies a node and its copies.
 */
import { Fault } from '@holdfast/core/base/refusal';
import type { Dialler } from './dialler.ts';
import type { MemberState } from './directory.ts';
import { locationOf, locationStatusOf, type NodeLocation } from './location.ts';
import { entryOf, type PeerEntry } from './peers-file.ts';
import { type NodeRecord, nodeWithPin, quorumOf, votes } from './registry.ts';
import {
  isRemoval,
  registryVersionOf,
  requestStatus,
  type StatusRequest,
  statusConnection,
} from './status.ts';

/** The timeout for dialing the node's own address, which every start does. That address may drop packets until the node listens. */
const OWN_ADDRESS_MS_MAX = 500;

type Search = { readonly dialler: Dialler; readonly state: MemberState; readonly pin: string };

/**
 * Returns the evidence for the operator, if there is any. Throws Fault when a copy cannot be distinguished from an unfinished
 * change of addresses.
 */
export async function findOriginal(
  search: Search,
  listed: readonly PeerEntry[] | undefined,
): Promise<string | undefined> {
  const place = locationOf(search.state, search.pin);
  if (place === undefined) return undefined;
  return (await findNode(search, place)) ?? (listed && findCluster(search, listed));
}

async function findNode({ dialler, state, pin }: Search, place: NodeLocation): Promise<string | undefined> {
  const former = locationStatusOf(state, pin) === 'moving' ? (place.move?.from ?? []) : [];
  const addresses = [place.address, ...former];
  const found = await Promise.all(
    addresses.map((address, at) => dialler.identify(address, at === 0 ? OWN_ADDRESS_MS_MAX : undefined)),
  );
  const address = addresses.find((_, at) => found[at]?.pin === pin);
  return address && `the original node is running at ${address}`;
}

async function findCluster(search: Search, listed: readonly PeerEntry[]): Promise<string | undefined> {
  const { state, pin } = search;
  const others = state.registry.nodes.filter((node) => node.pin !== pin);
  const found = await Promise.all(others.map((node) => outsiderAt(search, node, listed)));
  const voters = found.filter((one) => one === 'voter').length;
  const addresses = others
    .filter((_, at) => found[at] !== undefined)
    .map(({ address }) => address)
    .join(', ');
  if (found.includes('cluster') || voters >= quorumOf(state.registry.nodes.filter(votes).length))
    return `the original cluster is running at ${addresses}`;
  if (!found.includes('unmoved')) return undefined;
  throw new Fault(
    `peers.json gives new addresses to nodes that still run at ${addresses}: stop them first, or delete peers.json to move one node at a time. If this node is a copy, create raft/isolated`,
  );
}

/**
 * Classifies what runs at the recorded address of `node` outside of this recovery: 'voter' for a voter that has a leader,
 * 'cluster' for a separate running cluster, and 'unmoved' for a listed node that is still at its old address.
 */
async function outsiderAt(
  search: Search,
  node: NodeRecord,
  listed: readonly PeerEntry[],
): Promise<'voter' | 'cluster' | 'unmoved' | undefined> {
  const { dialler, state, pin } = search;
  if (listed.some(({ address }) => address === node.address)) return undefined;
  const queried = await queryNode(search, node.address).catch(() => undefined);
  if (queried === undefined || queried.answer === 'late') return undefined;
  const { answer, remote } = queried;
  const known = nodeWithPin(state.registry, remote.pin);
  const entry = known && entryOf(listed, known);
  const isMoving = locationStatusOf(state, pin) === 'moving';
  if (entry !== undefined) {
    // `peers.json` may have another name for the same machine.
    const atListedAddress = isMoving ? await dialler.identify(entry.address) : remote;
    if (atListedAddress === undefined) return 'unmoved';
    return atListedAddress.instance === remote.instance ? undefined : 'cluster';
  }
  const isAlone = listed.length === 1;
  if (isRemoval(answer)) return isAlone || isMoving ? 'cluster' : undefined;
  // A survivor that starts late meets the nodes that have joined since the recovery.
  if (!isAlone && answer.edition.generation > state.registry.generation) return undefined;
  return votes(known ?? node) && (answer.report ?? answer.objection)?.hasLeader ? 'voter' : undefined;
}

/** Queries a node as an isolated copy at the recorded address, which changes nothing on a node of any version. */
async function queryNode({ dialler, state: { registry }, pin }: Search, at: string) {
  const address = nodeWithPin(registry, pin)?.address ?? '';
  const claim = { address, generation: registry.generation, isolated: true };
  const request: StatusRequest = { address, edition: registryVersionOf(registry), claim };
  const remote = await dialler.dial(at, 'status');
  const connection = statusConnection(remote.socket);
  return { remote, answer: await requestStatus(connection, request).finally(() => connection.close()) };
}
