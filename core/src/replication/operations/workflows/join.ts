/**
 * Finds the current DR primary and enrols with it, on a fenced or demoted primary or on one of its secondaries. The result is a
 * `Link`: the primary's address and the TLS credentials for following it. An operator's rejoin uses an activation token, which is
 * either given or requested from the primary. An automatic rejoin uses credentials that the two clusters exchanged before the
 * failover.
 */

import type { Signal } from '../../../base/env.ts';
import { CONNECT_MS_MAX } from '../../../base/limits.ts';
import { badRequest, Fault } from '../../../base/refusal.ts';
import { createScope } from '../../../base/scope.ts';
import { resolveToken } from '../../dr/commands/resolve-token.ts';
import { verifyLink } from '../../dr/commands/update-primary.ts';
import type { DrContext } from '../../dr/context.ts';
import type { Dr } from '../../dr/dr.ts';
import { servingClusterOf, servingFacts } from '../../dr/facts/serving.ts';
import { listSecondaries } from '../../dr/known-secondaries.ts';
import { callPeer, Declined, type PeerResponses } from '../../dr/peer-rpc.ts';
import { ALPN_DR } from '../../dr/protocol/frames.ts';
import { type Link, type Peer, PUBLIC_KEY_KEY, type RoleRow } from '../../dr/rows.ts';
import { loadAgreement } from '../../dr/switchover-agreement.ts';
import { TEXT } from '../../dr/texts.ts';
import { peerPin } from '../../link/dial.ts';
import { dialAddress } from '../../link/enroll/address.ts';
import { createSecondaryLeaf } from '../../link/enroll/ca.ts';
import { pairsIn } from '../../link/enroll/certificates.ts';
import { loadCertificate } from '../../link/enroll/credentials.ts';
import { publicKeyOf } from '../../link/enroll/public-key.ts';
import { pinsOf, unrenewed } from '../../link/enroll/registry.ts';
import type { Connection, TlsMaterial } from '../../link/network.ts';
import { addressesOf, clientMaterialOf, retiredLinks } from '../../link/primary-link.ts';
import { rotationOf } from '../../link/rotation.ts';
import type { PeerRegistry } from '../facts/peer-registry.ts';
import { selfOf } from '../facts/peers.ts';
import { clusterNameOf, secondaryIdFor } from '../facts/words.ts';
import type { WorkflowRequest } from './request.ts';

type Route = (signal: Signal) => Promise<Connection>;
/**
 * TLS credentials for calling a primary. A root key rotation replaces the replication CA, and the old one is then *retired*. The
 * operator's token is sent to whichever cluster responds, and a revoked cluster also has a certificate of a retired CA. So with a
 * retired CA, only peers whose public key fingerprint is in `pins` are accepted.
 */
type Credentials = { readonly material: TlsMaterial; readonly pins?: readonly string[] };
type DiscoveredPrimary = PeerResponses['introduce'] & { readonly route: Route };

/** After the first response, a cluster with a newer epoch has this long to respond. */
const NEWER_EPOCH_WAIT_MS = 250;

/** Enrolls this cluster with the current primary, and returns the verified address and credentials for following it. */
export async function enroll(
  dr: Dr,
  peers: PeerRegistry,
  request: WorkflowRequest,
  signal: Signal,
): Promise<Link> {
  const prearrangedLink = request.automatic?.link;
  const previousRow = dr.state.row();
  if (prearrangedLink !== undefined && previousRow.mode !== 'disabled')
    return verifyLink(dr, previousRow, prearrangedLink, undefined);
  const token = request.connect.token || (await requestActivationToken(dr, peers, request, signal));
  const { setId, link } = await resolveToken(dr, { ...request.connect, token });
  const row = dr.state.row();
  if (row.mode === 'disabled' || row.setId !== setId)
    throw badRequest('the activation token belongs to another replication set');
  return verifyLink(dr, row, link, token);
}

async function requestActivationToken(
  dr: DrContext,
  peers: PeerRegistry,
  request: WorkflowRequest,
  signal: Signal,
): Promise<string> {
  const { deps } = dr;
  if (request.primaryToken === '') throw badRequest(TEXT.noPrimaryToken);
  const primary = await findPrimary(dr, peers.known(), signal);
  const self = selfOf(dr);
  const row = dr.state.row();
  const message = {
    kind: 'enroll',
    token: request.primaryToken,
    id: request.id || (row.mode === 'secondary' && row.link?.secondaryId) || secondaryIdFor(self),
    clusterId: self.clusterId,
    publicKey: await publicKeyOf(deps.barrier, PUBLIC_KEY_KEY, deps.env.crypto),
  } as const;
  try {
    return (await callPeer(deps, await primary.route(signal), message, signal)).activation;
  } catch (error) {
    if (!(error instanceof Declined)) throw error;
    throw badRequest(
      `${clusterNameOf(primary.self)} did not create an activation token for "primary_token": ${error.message}`,
    );
  }
}

/** Calls every known address with every credential, and picks the newest epoch that responds. */
export async function findPrimary(
  dr: DrContext,
  peers: readonly Peer[],
  parent: Signal,
): Promise<DiscoveredPrimary> {
  const { deps } = dr;
  const addresses = addressesToTry(dr.state.row(), peers);
  const routes = routesTo(dr, addresses, await credentials(dr));
  const epochMin = servingClusterOf(servingFacts(dr))?.epoch ?? 0;
  const scope = createScope(parent);
  const found: DiscoveredPrimary[] = [];
  const calls = routes.map(async (route) => {
    const response = await callPeer(deps, await route(scope.signal), { kind: 'introduce' }, scope.signal);
    if (response.epoch < epochMin) throw new Fault('it has not learned of the newer primary');
    found.push({ ...response, route });
  });
  const enough = Promise.any(calls).then(() => deps.env.timers.sleep(NEWER_EPOCH_WAIT_MS, scope.signal));
  await Promise.race([Promise.allSettled(calls), enough.catch(() => undefined)]);
  await scope.end();
  const [latest] = found.toSorted((one, other) => other.epoch - one.epoch);
  if (latest !== undefined) return latest;
  throw new Fault(
    `no primary that knows this cluster answers at ${addresses.join(', ') || 'a known address'}. Check the route to its cluster port, or give one of its activation tokens as "token"`,
  );
}

/**
 * Returns the cluster addresses at which the current primary may be: those of the known peers, of the last primary, and of its
 * reported successors.
 */
export function addressesToTry(row: RoleRow, peers: readonly Peer[]): readonly string[] {
  const link = row.mode === 'secondary' ? row.link : undefined;
  const all = [
    ...peers.flatMap((peer) => peer.clusterAddresses),
    ...(link === undefined ? [] : [...addressesOf(link), ...(link.successorsAt ?? [])]),
  ];
  return [...new Set(all.map(dialAddress).filter((address) => address !== undefined))];
}

/**
 * Returns a dial function for each combination of address and credentials. A promoted cluster accepts the CA of its former
 * primary, and every primary accepts its own.
 */
function routesTo(
  { deps }: DrContext,
  addresses: readonly string[],
  materials: readonly Credentials[],
): Route[] {
  const { network } = deps;
  const dials = [network.connect, network.connectAlternate].filter((dial) => dial !== undefined);
  return materials.flatMap(({ material, pins }) => {
    const options = { material, alpn: ALPN_DR, timeoutMs: CONNECT_MS_MAX };
    return addresses.flatMap((address) =>
      dials.map((dial) => async (signal: Signal) => {
        const connection = await dial.call(network, address, options, signal);
        if (pins === undefined || pins.includes(peerPin(deps.env, connection))) return connection;
        connection.close();
        throw new Fault(`another cluster answers at ${address}`);
      }),
    );
  });
}

/**
 * Returns the TLS credentials that the current primary may accept from this cluster. A former primary issues itself a new leaf
 * certificate, because its successor responds to its server certificate with an epoch announcement.
 */
async function credentials(dr: DrContext): Promise<readonly Credentials[]> {
  const { env, barrier } = dr.deps;
  const row = dr.state.row();
  if (row.mode !== 'primary' && row.mode !== 'secondary') return [];
  const link = row.mode === 'primary' ? row.formerly : row.link;
  const own = row.mode === 'primary' ? row : (row.formerPrimary ?? (await loadAgreement(dr)));
  const all: Credentials[] = [];
  if (link !== undefined && (row.mode === 'secondary' || link.rotation === rotationOf(barrier))) {
    all.push({ material: clientMaterialOf(link) });
    const { awaited: pins = [] } = link;
    if (pins.length > 0)
      all.push(...retiredLinks(link).map((older) => ({ material: clientMaterialOf(older), pins })));
  }
  if (own === undefined) return all;
  const secondaries =
    row.mode === 'primary' ? await barrier.read(listSecondaries) : row.formerPrimary?.secondaries;
  const pins = unrenewed(secondaries ?? [], own.rotation)
    .filter(({ isRetired }) => !isRetired)
    .flatMap(pinsOf);
  for (const [at, pair] of (pins.length > 0 ? pairsIn(own) : [own]).entries()) {
    const authority = loadCertificate(pair.authority);
    const identity = await createSecondaryLeaf(env, authority, 'errand');
    all.push({ material: { identity, authority: authority.certificate }, ...(at > 0 && { pins }) });
  }
  return all;
}
