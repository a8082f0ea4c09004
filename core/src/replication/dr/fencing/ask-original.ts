/**
 * Asks whether the cluster that a copy's data came from (the original) still runs. A restored primary is in the original's epoch,
 * and the secondaries stay with the original, so neither the WAL nor a secondary would reveal it. Only a running primary answers on
 * the cluster port with the primary's TLS key. The copy has that key too, so it asks while its own port is closed: otherwise it
 * could reach itself. No question changes anything at the original.
 */

import type { Crypto } from '../../../base/crypto.ts';
import type { Signal } from '../../../base/env.ts';
import { STARTUP_CHECK_MS_MAX } from '../../../base/limits.ts';
import { Fault } from '../../../base/refusal.ts';
import { createScope, withDeadline } from '../../../base/scope.ts';
import type { Json } from '../../../model/logical/request.ts';
import { peerPin } from '../../link/dial.ts';
import type { CertificatePair, Certificates } from '../../link/enroll/certificates.ts';
import { pinOf } from '../../link/enroll/credentials.ts';
import { addressesOf, clientMaterialOf } from '../../link/primary-link.ts';
import type { ReplicationDeps } from '../deps.ts';
import { ALPN_DR, channelOver } from '../protocol/frames.ts';
import type { Hello } from '../protocol/handshake.ts';
import { publicGet } from '../public-get.ts';
import type { Link, Peer, RoleRow } from '../rows.ts';

/** The secondary id that a copy presents. No real one can contain a space. */
export const COPY_ID = 'a copy';

/** The node that wrote a snapshot. */
export type Author = Pick<Peer, 'clusterId' | 'apiAddress'>;

/** Returns the addresses and credentials with which a copy connects to its original. It presents the primary's certificate. */
export function linkToOriginal(
  crypto: Pick<Crypto, 'spkiFingerprint'>,
  row: Certificates,
  original: Peer,
): Link {
  const { clusterAddresses } = original;
  const asCaller = ({ authority, server }: CertificatePair) => ({
    authority: authority.certificate,
    primaryPin: pinOf(crypto, server),
    identity: server,
  });
  return {
    secondaryId: COPY_ID,
    primaryAddress: clusterAddresses[0] ?? '',
    knownAddresses: clusterAddresses,
    primaryClusterId: original.clusterId,
    primaryClusterName: original.clusterName,
    primaryApiAddress: original.apiAddress,
    ...asCaller(row),
    rotation: row.rotation,
    retired: row.retired?.map(asCaller),
    // The copy already has the root key, and does not request it.
    packageKey: NO_KEY,
  };
}

const NO_KEY = { publicKey: '', privateKey: '' };

/** Returns the links to the other primaries that a role knows of. They cannot receive a root key. */
export function linksIn(crypto: Pick<Crypto, 'spkiFingerprint'>, row: RoleRow): readonly Link[] {
  const to = (own: Certificates | undefined, peer: Peer | undefined) =>
    own && peer && linkToOriginal(crypto, own, peer);
  const links =
    row.mode === 'primary'
      ? [to(row, row.copyOf ?? row.fence?.successor), row.original, row.announceTo, row.formerly]
      : row.mode === 'secondary'
        ? [row.link, row.announceTo, to(row.formerPrimary, row.formerPrimary?.successorPeer)]
        : [];
  const successorsAt = row.mode === 'primary' ? row.successorsAt : undefined;
  return links.flatMap((link) => (link ? { successorsAt, ...link, packageKey: NO_KEY } : []));
}

/**
 * Returns an address at which the primary of `link`, or a secondary that was promoted in its place, answers within
 * STARTUP_CHECK_MS_MAX. With `hello` it asks only that primary, whose log then names this cluster.
 */
export async function primaryAt(
  { env, network }: Pick<ReplicationDeps, 'env' | 'network'>,
  link: Link,
  parent: Signal,
  hello?: Hello,
): Promise<string | undefined> {
  const scope = createScope(parent);
  const options = { material: clientMaterialOf(link), alpn: ALPN_DR, timeoutMs: STARTUP_CHECK_MS_MAX };
  const askPrimary = async (address: string) => {
    const connection = await network.connect(address, options, scope.signal);
    const pin = peerPin(env, connection);
    const channel = channelOver(connection, env);
    if (hello !== undefined) {
      // The reply does not matter, and an earlier release sends none. The key that it presented is the answer.
      await channel.sendWithin(hello, STARTUP_CHECK_MS_MAX).catch(() => undefined);
      await channel.receiveWithin(STARTUP_CHECK_MS_MAX).catch(() => undefined);
    }
    channel.close();
    if (pin !== link.primaryPin) throw new Fault(`${address} does not hold the key of the primary`);
    return address;
  };
  const askSuccessor = async (address: string) => {
    const connection = await network.connectAlternate?.(address, options, scope.signal);
    if (connection === undefined) throw new Fault(`${address} has no successor`);
    connection.close();
    return address;
  };
  const addresses = addressesOf(link);
  const successors = hello ? [] : [...addresses, ...(link.successorsAt ?? [])];
  try {
    return await Promise.any([...addresses.map(askPrimary), ...successors.map(askSuccessor)]);
  } catch {
    return undefined;
  } finally {
    await scope.end();
  }
}

/**
 * Whether the cluster of `author` is active at its API, with or without replication. A copy may have the same cluster ID and
 * address, but says that it is a copy, so this runs while the copy serves. The answer can only refuse, so any certificate will do.
 */
export async function isActive(
  { env, outside }: Pick<ReplicationDeps, 'env' | 'outside'>,
  author: Author,
): Promise<boolean> {
  if (outside === undefined) return false;
  return withDeadline(env.timers, STARTUP_CHECK_MS_MAX, 'no response', async (signal) => {
    const get = async (address: string, path: string): Promise<Json> =>
      JSON.parse((await publicGet(outside, address, signal)(path)).body);
    let health = await get(author.apiAddress, 'health');
    if (health['cluster_id'] === author.clusterId && health['standby'] === true)
      health = await get(String((await get(author.apiAddress, 'leader'))['leader_address']), 'health');
    return (
      health['cluster_id'] === author.clusterId &&
      health['standby'] === false &&
      health['replication_dr_mode'] !== 'secondary' &&
      health['copy'] !== 'cluster'
    );
  }).catch(() => false);
}
