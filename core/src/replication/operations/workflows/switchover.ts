/**
 * Runs a switchover on the target, which is the secondary that takes over. `rpc-handler.ts` has the primary's side.
 *
 *   target                                             primary
 *   generates its CA, opens its cluster port
 *   hand-over {activation for the primary} ────────▶
 *                                          ◀────────   ready?
 *   stores the CA, responds                ────────▶   stops writes, drains; one commit makes it the target's secondary
 *                                          ◀────────   hello {its last head}, repeatedly
 *
 * The hello proves that the primary has stopped permanently. It is repeated across any crash of either side.
 */

import { toHex } from '../../../base/bytes.ts';
import type { Signal } from '../../../base/env.ts';
import { CONNECT_MS_MAX } from '../../../base/limits.ts';
import { badRequest, Fault } from '../../../base/refusal.ts';
import { createScope, orAborted } from '../../../base/scope.ts';
import type { Head } from '../../../storage/ledger/ledger.ts';
import type { DrContext } from '../../dr/context.ts';
import type { Dr } from '../../dr/dr.ts';
import { callPrimary, Declined, servePeerRequest } from '../../dr/peer-rpc.ts';
import { ALPN_DR, channelOver } from '../../dr/protocol/frames.ts';
import type { Hello } from '../../dr/protocol/handshake.ts';
import { hasLineageProof } from '../../dr/protocol/lineage-proof.ts';
import type { Link } from '../../dr/rows.ts';
import { loadAgreement, type SwitchoverAgreement, saveAgreement } from '../../dr/switchover-agreement.ts';
import { TEXT } from '../../dr/texts.ts';
import { peerPin } from '../../link/dial.ts';
import { activationPayload } from '../../link/enroll/activation.ts';
import { dialAddress, shownAddress } from '../../link/enroll/address.ts';
import { createSecondaryLeaf, createSetCa } from '../../link/enroll/ca.ts';
import { loadCertificate, storeCertificate } from '../../link/enroll/credentials.ts';
import { ENROLL_TEXT } from '../../link/enroll/texts.ts';
import { expectFrame } from '../../link/frames/channel.ts';
import type { Connection } from '../../link/network.ts';
import { rotationOf } from '../../link/rotation.ts';
import { reasonOf } from '../../skeleton/words.ts';
import { primaryIn, selfOf } from '../facts/peers.ts';
import { clusterNameOf, secondaryIdFor } from '../facts/words.ts';

/** A demoted primary dials every second; one attempt may hang for as long as connecting may take. */
const HELLO_MS_MAX: number = CONNECT_MS_MAX + 3000;

/**
 * Prepares the switchover agreement: the new CA and certificates with which the current primary will follow this cluster. An
 * agreement stored by an earlier attempt, or for automatic failover, is reused. This slow work happens before the outage begins,
 * and stores nothing.
 */
export async function prepareAgreement(
  dr: DrContext,
  primaryClusterAddr: string,
): Promise<SwitchoverAgreement> {
  const rotation = rotationOf(dr.deps.barrier);
  const failover = await loadAgreement(dr, 'failover');
  const kept = (await loadAgreement(dr)) ?? (failover?.rotation === rotation ? failover : undefined);
  const { env } = dr.deps;
  const { setId, link } = requireLink(dr);
  const { apiAddress, clusterAddresses } = dr.self.addresses();
  const address = dialAddress(primaryClusterAddr) ?? clusterAddresses[0];
  if (address === undefined) throw badRequest(ENROLL_TEXT.noClusterAddress);
  // The primary may hold the certificates of an earlier attempt already.
  if (kept !== undefined)
    return { ...kept, activation: { ...kept.activation, primary_cluster_addr: shownAddress(address) } };
  const { authority, server } = await createSetCa(env, setId);
  const id = secondaryIdFor(primaryIn(link));
  const client = await createSecondaryLeaf(env, authority, id);
  const pin = toHex(env.crypto.spkiFingerprint(client.certificate));
  const now = env.clock.now();
  return {
    primaryPin: link.primaryPin,
    authority: storeCertificate(authority),
    server: storeCertificate(server),
    rotation,
    former: { id, pin, created: now, expires: now, usedBy: link.primaryClusterId, proves: true },
    activation: activationPayload(env.crypto, {
      mode: 'dr',
      id,
      setId,
      clusterAddress: shownAddress(address),
      apiAddress,
      authority: authority.certificate,
      server: server.certificate,
      client,
    }),
    agreed: undefined,
  };
}

/**
 * Asks the primary to demote itself. Resolves with its last WAL position, once it has stopped writing and is ready to follow this
 * cluster.
 */
export async function demotePrimary(dr: Dr, prepared: SwitchoverAgreement, parent: Signal): Promise<Head> {
  const { link } = requireLink(dr);
  const name = clusterNameOf(primaryIn(link));
  dr.forwarding.beginTakeover();
  const scope = createScope(parent);
  const helloReceived = Promise.withResolvers<Hello>();
  const listener = await dr.deps.network.listen({
    alpn: ALPN_DR,
    material: () => ({
      identity: loadCertificate(prepared.server),
      authority: loadCertificate(prepared.authority).certificate,
    }),
    accept: (connection) =>
      scope.run(
        (signal) => acceptPrimary(dr, prepared, connection, helloReceived.resolve, signal),
        (error) =>
          dr.log.write('warn', 'a connection from the primary failed during the switchover', {
            error: String(error),
          }),
      ),
  });
  try {
    scope.run((signal) => requestHandOver(dr, link, prepared, signal), helloReceived.reject);
    const hello = await orAborted(helloReceived.promise, parent);
    if (hello.purpose === 'follow') return hello.head;
    throw badRequest(`${name} was promoted again and serves; run "follow" on this cluster`);
  } finally {
    await scope.end();
    await listener.close();
  }
}

/**
 * Asks the primary to hand over its role. A primary that does so closes its port without a response, and then dials this cluster.
 * Rejects once its hello can no longer be expected.
 */
async function requestHandOver(
  dr: DrContext,
  link: Link,
  prepared: SwitchoverAgreement,
  signal: Signal,
): Promise<void> {
  const name = clusterNameOf(primaryIn(link));
  const request = {
    kind: 'hand-over',
    heir: selfOf(dr),
    activation: prepared.activation,
    takesRequests: true,
    awaitsCalls: true,
  } as const;
  const failure = await callPrimary(dr.deps, link, request, signal).catch((error: unknown) => error);
  if (signal.aborted) return;
  // A request of an earlier attempt may still be in flight, whatever the primary responds to this one.
  if (failure instanceof Declined && prepared.agreed === undefined) {
    await saveAgreement(dr, undefined);
    throw badRequest(`${name} did not hand over: ${failure.message}`);
  }
  if ((await loadAgreement(dr)) === undefined) {
    throw new Fault(
      `${name} did not accept the switchover request (${reasonOf(failure)}) and keeps its role`,
    );
  }
  await dr.deps.env.timers.sleep(HELLO_MS_MAX, signal);
  if (failure instanceof Declined) throw badRequest(`${name} did not hand over: ${failure.message}`);
  throw new Fault(
    `${name} became unreachable during the switchover, so there may be no active primary. Start and unseal it, or run "failover" here if it is lost`,
  );
}

async function acceptPrimary(
  dr: Dr,
  prepared: SwitchoverAgreement,
  connection: Connection,
  helloReceived: (hello: Hello) => void,
  signal: Signal,
): Promise<void> {
  const { deps } = dr;
  const channel = channelOver(connection, deps.env);
  try {
    if (peerPin(deps.env, connection) !== prepared.former.pin) return;
    const frame = await orAborted(channel.receiveWithin(CONNECT_MS_MAX), signal);
    if (frame?.kind === 'rpc') {
      await servePeerRequest(deps, channel, frame, async (request) => {
        if (request.kind !== 'ready') throw badRequest('it does not serve yet');
        const former = { ...prepared.former, handedOver: true };
        await saveAgreement(dr, { ...prepared, former, agreed: deps.env.clock.now() });
        dr.forwarding.setAnnouncedOverlap(request.overlapMs ?? 0);
        return null;
      });
      return;
    }
    const hello = expectFrame(frame, 'hello');
    if (hello.clusterId === prepared.former.usedBy && hasLineageProof(deps.barrier, hello))
      helloReceived(hello);
  } finally {
    channel.close();
  }
}

/** Returns the replication set ID, and the address and credentials (`link`) with which this secondary follows its primary. */
function requireLink(dr: DrContext): { readonly setId: string; readonly link: Link } {
  const row = dr.state.row();
  if (row.mode !== 'secondary' || row.link === undefined) throw badRequest(TEXT.noKnownPrimary);
  return { setId: row.setId, link: row.link };
}
