/**
 * Handles the requests that other clusters send to the primary during a failover, switchover or rejoin. Any known secondary may
 * request a switchover, since it could fence the primary by a promotion anyway. To get an activation token, the caller needs an
 * operator's token of this cluster, so a revoked secondary cannot enroll itself again (invariant R23).
 */

import { toBase64 } from '../../../base/bytes.ts';
import type { Signal } from '../../../base/env.ts';
import { badRequest, Refusal } from '../../../base/refusal.ts';
import { orAborted } from '../../../base/scope.ts';
import { demote } from '../../dr/commands/demote.ts';
import { ENROLMENT } from '../../dr/commands/resolve-token.ts';
import type { DrContext } from '../../dr/context.ts';
import type { Dr } from '../../dr/dr.ts';
import { noteLostRekey } from '../../dr/keys/carry-over.ts';
import { findSecondary } from '../../dr/known-secondaries.ts';
import {
  callPrimary,
  type PeerRequest,
  type PeerRequestOf,
  type PeerResponse,
  type RpcHandler,
  servePeerRequest,
  UNKNOWN_REQUEST,
} from '../../dr/peer-rpc.ts';
import { secondaryByPin } from '../../dr/primary/enrolment.ts';
import { withAddressesOf } from '../../dr/protocol/dial.ts';
import { saveAgreedLink } from '../../dr/switchover-agreement.ts';
import { peerPin } from '../../link/dial.ts';
import { linkOfPayload } from '../../link/enroll/activation.ts';
import { parsePublicKey } from '../../link/enroll/public-key.ts';
import { openRejoinToken } from '../../link/enroll/rejoin-token.ts';
import { ENROLL_TEXT } from '../../link/enroll/texts.ts';
import type { Connection } from '../../link/network.ts';
import { reasonOf } from '../../skeleton/words.ts';
import { readmit } from '../auto-failover/readmission.ts';
import { addObservations, currentFailover } from '../auto-failover/records.ts';
import { applyRevocations } from '../auto-failover/revocations.ts';
import { peerOf, selfOf } from '../facts/peers.ts';
import { clusterNameOf } from '../facts/words.ts';
import { callBack } from '../readiness/way-back.ts';
import type { Reports } from '../reports/reports.ts';
import type { WorkflowParts } from './parts.ts';

const PRIMARY = 'sys/replication/dr/primary';
const UNKNOWN_SECONDARY = 'it does not know this secondary';

type Parts = Pick<WorkflowParts, 'dr' | 'peers' | 'readiness' | 'roleChanges'> & {
  readonly reports: Reports;
};

export function createRpcHandler(parts: Parts): RpcHandler {
  // A role change waits for this connection to end, so the connection must not wait for the change.
  return (channel, frame, signal) =>
    servePeerRequest(parts.dr.deps, channel, frame, (request) =>
      orAborted(dispatch(parts, request, channel.connection, signal), signal),
    );
}

/**
 * Handles one request. `hand-over` starts a switchover to the caller (the heir). `agree-failover` stores the credentials with
 * which this cluster would follow the caller after an automatic failover. `lost-rekey` reports a rekey that this primary never
 * received, and `carry-rekey` delivers it.
 */
async function dispatch(
  parts: Parts,
  request: PeerRequest,
  from: Connection,
  signal: Signal,
): Promise<PeerResponse> {
  const { dr, peers } = parts;
  await dr.state.settled();
  if (dr.state.role() !== 'primary') throw badRequest('it does not serve any more');
  switch (request.kind) {
    case 'introduce': {
      const epoch = dr.deps.barrier.ledger.head().epoch.counter;
      return { self: selfOf(dr), epoch, peers: peers.known() };
    }
    case 'enroll':
      return enroll(dr, request, from);
    case 'hand-over':
      return parts.roleChanges.during(() => handOver(parts, request, from, signal));
    case 'agree-failover':
      await saveAgreedLink(dr, (await successorIn(dr, request, from)).link);
      return null;
    case 'rejoin':
      return rejoin(dr, from);
    case 'readmit':
      return readmit(dr, request);
    case 'revocations':
      if ((await callerOf(dr, from)) === undefined) throw badRequest(UNKNOWN_SECONDARY);
      await applyRevocations(dr, request.pins, from);
      return null;
    case 'observations':
      if ((await callerOf(dr, from)) === undefined) throw badRequest(UNKNOWN_SECONDARY);
      await addObservations(dr, request.observations);
      return null;
    case 'reports':
      if ((await callerOf(dr, from)) === undefined) throw badRequest(UNKNOWN_SECONDARY);
      return parts.reports.answer(request);
    case 'lost-rekey':
      await noteLostRekey(dr, peerPin(dr.deps.env, from), request);
      return null;
    case 'carry-rekey':
      return receiveRekey(dr, request, from);
    case 'call-back': {
      const caller = await callerOf(dr, from);
      if (caller === undefined) throw badRequest(UNKNOWN_SECONDARY);
      return callBack(dr, { id: caller.id, pin: peerPin(dr.deps.env, from) }, request, signal);
    }
    default:
      throw badRequest(UNKNOWN_REQUEST);
  }
}

/** Relays the operator's requests to this cluster, so that its policies and audit devices apply. */
async function enroll(dr: Dr, request: PeerRequestOf<'enroll'>, from: Connection): Promise<PeerResponse> {
  const { relay, barrier } = dr.deps;
  if (relay === undefined) throw badRequest('it takes no requests over the cluster port');
  const { id, publicKey } = request;
  const caller = { token: String(request.token), from: from.remoteAddress };
  const activate = async () => {
    const body = { id, secondary_public_key: publicKey };
    const issue = (name: string) => relay.request({ ...caller, path: `${PRIMARY}/${name}`, body });
    const data = await issue('secondary-token').catch(async (error: unknown) => {
      if (!(error instanceof Refusal) || error.status !== 403) throw error;
      // The token may only create an encrypted rejoin token. Decrypt it here: the caller has proven its membership by this call,
      // and may run a release that cannot decrypt one.
      return openRejoinToken(dr.deps, ENROLMENT, String((await issue('rejoin-token'))['token']));
    });
    return { activation: String(data['token']) };
  };
  try {
    return await activate();
  } catch (error) {
    if (!(error instanceof Refusal) || error.message !== ENROLL_TEXT.duplicateId(id)) throw error;
    // The ID may be taken by an earlier attempt of the same cluster. If so, revoke that registration and retry.
    const existing = await barrier.read((tx) => findSecondary(tx, id));
    const same =
      existing?.usedBy === request.clusterId || existing?.packageKey === toBase64(parsePublicKey(publicKey));
    if (!same) throw badRequest(`another secondary has the id "${id}" there; give another "id"`);
    await relay.request({ ...caller, path: `${PRIMARY}/revoke-secondary`, body: { id } });
    return activate();
  }
}

async function receiveRekey(
  { deps }: DrContext,
  request: PeerRequestOf<'carry-rekey'>,
  from: Connection,
): Promise<PeerResponse> {
  if (deps.relay === undefined) throw badRequest('it takes no requests over the cluster port');
  const caller = { token: String(request.token), from: from.remoteAddress };
  const { lacking } = await deps.relay.request({
    ...caller,
    path: `${PRIMARY}/carried-rekey`,
    body: request.carried,
  });
  return { lacking: Array.isArray(lacking) ? lacking : [] };
}

async function handOver(
  { dr, readiness }: Parts,
  request: PeerRequestOf<'hand-over'>,
  from: Connection,
  signal: Signal,
): Promise<PeerResponse> {
  const { deps } = dr;
  const { target, known, link } = await successorIn(dr, request, from);
  // Check here that the secondary's release supports the data, because an older secondary cannot tell by itself.
  const gap = (await readiness.secondaryVersions()).find(
    ({ subject, state }) => subject === known.id && state === 'stop',
  );
  if (gap !== undefined) throw badRequest(`${gap.reason} ${gap.remedy}`);
  const forwards = dr.guard.settings.forwardingMs > 0;
  let overlapMs = 0;
  const announce = async () => {
    if (forwards) overlapMs = dr.forwarding.overlapMs();
    // This call verifies the route back, and that the target is still waiting for this request.
    await callPrimary(deps, link, { kind: 'ready', overlapMs }, signal).catch((error: unknown) => {
      throw badRequest(`it cannot reach the cluster port of ${clusterNameOf(target)} (${reasonOf(error)})`);
    });
    await deps.relay?.record({
      path: `${PRIMARY}/demote`,
      body: { heir: known.id },
      from: from.remoteAddress,
    });
  };
  const demotion = () => demote(dr, { link, target: known, ...(forwards && { overlapMs }) });
  const options = { announce, waitsForRequests: true };
  await (deps.drain?.(demotion, options) ?? announce().then(demotion));
  return null;
}

/**
 * Identifies the secondary that offers to take over, and returns the address and credentials (`link`) with which this cluster
 * would follow it.
 */
async function successorIn(
  dr: DrContext,
  request: PeerRequestOf<'hand-over' | 'agree-failover'>,
  from: Connection,
) {
  const { crypto } = dr.deps.env;
  const target = peerOf(request.heir);
  const known = await callerOf(dr, from);
  if (known?.usedBy !== target.clusterId) throw badRequest(UNKNOWN_SECONDARY);
  const link = {
    ...withAddressesOf(linkOfPayload(crypto, request.activation, crypto.x25519Generate()).link, target),
    primaryClusterId: target.clusterId,
    primaryClusterName: target.clusterName,
  };
  return { target, known, link };
}

/**
 * Tells a former primary whether it may rejoin automatically, which requires that this cluster was promoted by an automatic
 * failover.
 */
async function rejoin(dr: DrContext, from: Connection): Promise<PeerResponse> {
  const failover = await currentFailover(dr);
  if (failover === undefined) return { refused: 'was promoted by an operator' };
  if ((await callerOf(dr, from)) === undefined) return { refused: 'has revoked this cluster' };
  return { failover };
}

function callerOf({ deps }: DrContext, from: Connection) {
  return secondaryByPin(deps.barrier, peerPin(deps.env, from));
}
