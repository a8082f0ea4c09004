/**
 * Siblings are the secondaries of one primary. When that primary is lost and one of them is promoted, the others would wait for
 * it for ever. So they call each other at the addresses that the primary gave them, where only a promoted one listens. Each
 * presents the certificate that it had there. Two that were both promoted find out this way, and the total order of epochs fences
 * exactly one. The caller sends a hello, and a promoted sibling responds with a welcome. Both carry a lineage proof, a MAC that
 * shows that the sender has the replication set's keys.
 */

import type { Env, Signal } from '../../../base/env.ts';
import { CONNECT_MS_MAX, STARTUP_CHECK_MS_MAX } from '../../../base/limits.ts';
import { createScope } from '../../../base/scope.ts';
import type { BarrierControl } from '../../../storage/barrier/barrier.ts';
import type { Epoch } from '../../../storage/ledger/ledger.ts';
import { peerPin, withAnyCredentials } from '../../link/dial.ts';
import { expectFrame } from '../../link/frames/channel.ts';
import type { Identity } from '../../link/identity.ts';
import type { Connection, ReplicationNetwork } from '../../link/network.ts';
import { clientMaterialOf } from '../../link/primary-link.ts';
import { rotationOf } from '../../link/rotation.ts';
import { compareHistories, currentEpoch, type History } from '../../sync/lineage.ts';
import { ALPN_DR, type Channel, channelOver } from '../protocol/frames.ts';
import { helloOf } from '../protocol/greeting.ts';
import type { Hello, RpcFrame, Welcome } from '../protocol/handshake.ts';
import { hasLineageProof, withLineageProof } from '../protocol/lineage-proof.ts';
import type { Link } from '../rows.ts';
import type { Threat } from './threat.ts';

export type SiblingDeps = {
  readonly env: Env;
  readonly network: ReplicationNetwork;
  readonly barrier: BarrierControl;
  readonly identity: Identity;
  /** The addresses and credentials with which this cluster connected to the common primary. */
  readonly link: Link;
};

/**
 * Calls all `addresses` in parallel, for at most STARTUP_CHECK_MS_MAX. `onWelcome` receives the welcome of each one that is a
 * primary.
 */
export async function querySiblings(
  deps: SiblingDeps,
  addresses: readonly string[],
  onWelcome: (welcome: Welcome) => Promise<void>,
  parent: Signal,
): Promise<void> {
  const scope = createScope(parent);
  const bound = deps.env.timers.sleep(STARTUP_CHECK_MS_MAX, scope.signal).catch(() => undefined);
  const asked = addresses.map(async (address) => {
    // Nearly every call fails, because no cluster was promoted there.
    const welcome = await callSibling(deps, address, scope.signal).catch(() => undefined);
    if (welcome !== undefined && !scope.signal.aborted) await onWelcome(welcome);
  });
  try {
    await Promise.race([Promise.all(asked), bound]);
  } finally {
    await scope.end();
  }
}

async function callSibling(deps: SiblingDeps, address: string, signal: Signal): Promise<Welcome | undefined> {
  const { env, network, barrier, identity, link } = deps;
  const options = { alpn: ALPN_DR, timeoutMs: STARTUP_CHECK_MS_MAX };
  const connection = await withAnyCredentials(link, async (one) =>
    network.connectAlternate?.(address, { ...options, material: clientMaterialOf(one) }, signal),
  );
  if (connection === undefined) return undefined;
  const channel = channelOver(connection, env);
  try {
    const hello = helloOf(env, identity, link.secondaryId, 'follow', barrier.ledger);
    await channel.sendWithin(withLineageProof(barrier, hello), STARTUP_CHECK_MS_MAX);
    const welcome = expectFrame(await channel.receiveWithin(STARTUP_CHECK_MS_MAX), 'welcome');
    // A revoked secondary has a certificate of the old CA too, so the sibling must prove that it has the current root key. The
    // exception is a sibling that the primary listed as not yet having renewed its credentials after the rotation.
    const rotation = rotationOf(barrier);
    const isAwaited = link.rotation === rotation && link.awaited?.includes(peerPin(env, connection));
    return hasLineageProof(barrier, welcome, isAwaited ? undefined : rotation) ? welcome : undefined;
  } finally {
    channel.close();
  }
}

/** Answers a sibling's call with `welcome`, if the sibling proves that it has this replication set's keys. */
export async function handleSiblingCall(
  { env, barrier, identity }: SiblingDeps,
  connection: Connection,
  welcome: (hello: Hello) => Welcome | undefined,
  handleRpc: (channel: Channel, frame: RpcFrame) => Promise<void>,
): Promise<void> {
  const channel = channelOver(connection, env);
  try {
    const first = await channel.receiveWithin(CONNECT_MS_MAX);
    if (first?.kind === 'rpc') return await handleRpc(channel, first);
    const hello = expectFrame(first, 'hello');
    if (hello.setId !== identity.setId || !hasLineageProof(barrier, hello)) return;
    const answer = welcome(hello);
    if (answer !== undefined) await channel.sendWithin(answer, CONNECT_MS_MAX);
  } finally {
    channel.close();
  }
}

/**
 * Returns the epoch of a promoted sibling. Undefined if the sibling is of another lineage, did not open its last epoch itself, or
 * has no epoch that `mine` lacks.
 */
export function promotionOf(mine: History, sibling: Welcome): Epoch | undefined {
  const { shared, onlyTheirs } = compareHistories(mine, sibling);
  const last = currentEpoch(sibling);
  return shared > 0 && onlyTheirs !== undefined && last?.clusterId === sibling.clusterId ? last : undefined;
}

/** Returns the reason to fence this primary, if the sibling was promoted too and its epoch outranks ours. */
export function threatOfSibling(mine: History, sibling: Welcome): Threat | undefined {
  const epoch = promotionOf(mine, sibling);
  const own = currentEpoch(mine);
  return epoch !== undefined && own !== undefined && outranks(epoch, own)
    ? { kind: 'epoch', epoch }
    : undefined;
}

/** Orders two epochs. Both sides reach the same result, even if they were promoted from the same epoch. */
function outranks(one: Epoch, other: Epoch): boolean {
  return one.counter === other.counter ? one.id > other.id : one.counter > other.counter;
}
