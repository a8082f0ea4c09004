/**
 * Peer RPC: one request and one response between two clusters, over the cluster port. A workflow, such as a switchover, therefore
 * needs no network route or CA that replication does not already need.
 *
 * Each message is encrypted under a key from the lineage MAC, which only clusters with the replication set's keys can compute, so
 * a stolen certificate can neither read nor forge one. A response is bound to its request's salt.
 */

import type { LastFailover, Observation } from '@holdfast/api/auto-failover';
import type { SignedReport } from '@holdfast/api/report';
import { type Bytes, EMPTY } from '../../base/bytes.ts';
import type { Env, Signal } from '../../base/env.ts';
import {
  CALLS_DRAIN_MS_MAX,
  CONNECT_MS_MAX,
  DEMOTE_DRAIN_MS_MAX,
  REQUESTS_DRAIN_MS_MAX,
} from '../../base/limits.ts';
import { Fault, Refusal } from '../../base/refusal.ts';
import { orAborted } from '../../base/scope.ts';
import type { BarrierControl } from '../../storage/barrier/barrier.ts';
import { peerPin } from '../link/dial.ts';
import type { ActivationPayload } from '../link/enroll/activation.ts';
import { expectFrame } from '../link/frames/channel.ts';
import { MalformedFrame } from '../link/frames/wire.ts';
import type { Connection, ReplicationNetwork } from '../link/network.ts';
import { addressesOf, clientMaterialOf, type PrimaryLink } from '../link/primary-link.ts';
import { openSalted, type SaltedKeys, sealSalted } from '../link/salted-aead.ts';
import { ALPN_DR, type Channel, channelOver } from './protocol/frames.ts';
import type { RpcFrame } from './protocol/handshake.ts';
import type { Peer } from './rows.ts';

/**
 * A rekey that a failover lost, sent by the former primary to the new one. `rekey` is JSON. `proof` is its MAC under the
 * replication set's keys, so a token alone cannot install key shares of its choice.
 */
export type CarriedRekey = { readonly rekey: string; readonly proof: string };

/** The names of the signed reports that the sender has, and some that the receiver lacks. */
export type ReportsMessage = { readonly held: readonly string[]; readonly offered: readonly SignedReport[] };

/**
 * A request to another cluster. `introduce` asks for its identity, epoch and peers, `enroll` for an activation token, and
 * `hand-over` asks a primary to demote itself and follow the caller. Kinds and field names are part of the wire format.
 */
export type PeerRequest =
  | { readonly kind: 'introduce' }
  | {
      readonly kind: 'enroll';
      /** A token of the cluster that is called. */
      readonly token: string;
      readonly id: string;
      readonly clusterId: string;
      readonly publicKey: string;
    }
  | {
      readonly kind: 'hand-over';
      /** The switchover target, which is the caller. */
      readonly heir: Peer;
      readonly activation: ActivationPayload;
      /** A primary of 0.5.0 forwards requests to the target, and drains its calls to external systems, only if these are set. */
      readonly takesRequests: true;
      readonly awaitsCalls: true;
    }
  /** Gives the primary the credentials with which it will follow the caller after an automatic failover. */
  | { readonly kind: 'agree-failover'; readonly heir: Peer; readonly activation: ActivationPayload }
  /** A fenced primary asks its successor whether it may now follow with those credentials. */
  | { readonly kind: 'rejoin' }
  /** After an automatic failover, another secondary of the former primary asks the new one for credentials. */
  | {
      readonly kind: 'readmit';
      readonly id: string;
      readonly packageKey: string;
      readonly keyProofs: readonly string[];
    }
  /** A former primary names the secondaries that it has revoked, each by the fingerprint of its first certificate. */
  | { readonly kind: 'revocations'; readonly pins: readonly string[] }
  | { readonly kind: 'observations'; readonly observations: readonly Observation[] }
  | ({ readonly kind: 'reports' } & ReportsMessage)
  /** The caller has stopped at a rekey that the primary lacks, or an operator has resolved that since. */
  | { readonly kind: 'lost-rekey'; readonly isOpen: boolean; readonly time: number | undefined }
  | { readonly kind: 'carry-rekey'; readonly token: string; readonly carried: CarriedRekey }
  /** A secondary asks the primary to dial it, with the certificate that it knows by `primaryPin`. */
  | { readonly kind: 'call-back'; readonly primaryPin: string }
  /** The primary checks that the switchover target is still waiting. */
  | { readonly kind: 'ready'; readonly overlapMs?: number };

export type PeerRequestOf<K extends PeerRequest['kind']> = Extract<PeerRequest, { readonly kind: K }>;

export type PeerResponses = {
  readonly introduce: { readonly self: Peer; readonly epoch: number; readonly peers: readonly Peer[] };
  readonly enroll: { readonly activation: string };
  readonly 'hand-over': null;
  readonly 'agree-failover': null;
  /** `refused` completes a sentence that begins with the called cluster's name. */
  readonly rejoin: { readonly failover: LastFailover } | { readonly refused: string };
  readonly readmit:
    | {
        readonly failover: LastFailover;
        readonly activation: string;
        readonly keyProofs: readonly string[];
        readonly successorProofs: readonly string[];
      }
    | { readonly refused: string };
  readonly revocations: null;
  readonly observations: null;
  readonly reports: ReportsMessage;
  readonly 'lost-rekey': null;
  readonly 'carry-rekey': { readonly lacking: readonly string[] };
  readonly 'call-back': { readonly reached: string } | { readonly failures: readonly string[] };
  readonly ready: null;
};

export type PeerResponse = PeerResponses[PeerRequest['kind']];

/** Serves the request that arrived on `channel`, unless the signal is aborted first. */
export type RpcHandler = (channel: Channel, frame: RpcFrame, signal: Signal) => Promise<void>;

/** The peer understood the request, refused it and changed nothing. */
export class Declined extends Error {
  override readonly name = 'Declined';
}

/** The message with which every release declines a request kind that it does not know. */
export const UNKNOWN_REQUEST = 'it does not know this request';

type Deps = { readonly env: Env; readonly barrier: BarrierControl; readonly network: ReplicationNetwork };
type Reply<R> = { readonly answer: R } | { readonly declined: string };

/** An input of the key derivation, and so part of the wire format. */
const LABEL = 'holdfast errand v1\n';
/** In a switchover the primary calls the target and drains its requests and connections before it can decline. */
const RESPONSE_MS_MAX: number = 2 * CONNECT_MS_MAX + REQUESTS_DRAIN_MS_MAX + DEMOTE_DRAIN_MS_MAX;

/** Sends one request and closes the connection. Throws Declined, or Fault when the outcome is unknown. */
export async function callPeer<R extends PeerRequest>(
  deps: Deps,
  connection: Connection,
  request: R,
  signal: Signal,
): Promise<PeerResponses[R['kind']]> {
  const channel = channelOver(connection, deps.env);
  try {
    const sent = encrypt(deps, request, EMPTY);
    await orAborted(channel.sendWithin(sent, CONNECT_MS_MAX), signal);
    const ms = RESPONSE_MS_MAX + (request.kind === 'hand-over' ? CALLS_DRAIN_MS_MAX : 0);
    const frame = expectFrame(await orAborted(channel.receiveWithin(ms), signal), 'rpc');
    const reply = decrypt<Reply<PeerResponses[R['kind']]>>(deps, frame, sent.salt);
    if ('declined' in reply) throw new Declined(reply.declined);
    return reply.answer;
  } finally {
    channel.close();
  }
}

/** Sends `request` to the first address of `link` that presents the primary's key. It is sent at most once. */
export async function callPrimary<R extends PeerRequest>(
  deps: Deps,
  link: PrimaryLink,
  request: R,
  signal: Signal,
): Promise<PeerResponses[R['kind']]> {
  const options = { material: clientMaterialOf(link), alpn: ALPN_DR, timeoutMs: CONNECT_MS_MAX };
  let failure: unknown;
  for (const address of addressesOf(link)) {
    const connection = await deps.network.connect(address, options, signal).catch((error: unknown) => {
      failure = error;
    });
    if (connection === undefined) continue;
    if (peerPin(deps.env, connection) === link.primaryPin) return callPeer(deps, connection, request, signal);
    connection.close();
    failure = new Fault(`another cluster answers at ${address}`);
  }
  throw failure;
}

/** Responds with the result of `handle`. A Refusal declines the request. */
export async function servePeerRequest(
  deps: Deps,
  channel: Channel,
  frame: RpcFrame,
  handle: (request: PeerRequest) => Promise<PeerResponse>,
): Promise<void> {
  const response = await handle(decrypt<PeerRequest>(deps, frame, EMPTY)).then(
    (answer) => ({ answer }),
    (error: unknown) => {
      if (error instanceof Refusal) return { declined: error.message };
      throw error;
    },
  );
  await channel.sendWithin(encrypt(deps, response, frame.salt), CONNECT_MS_MAX);
}

function keysOf({ env, barrier }: Deps): SaltedKeys {
  return { env, label: LABEL, mac: (input) => barrier.lineageMac(input) };
}

/** `requestSalt` is empty in a request. */
function encrypt(deps: Deps, message: PeerRequest | Reply<PeerResponse>, requestSalt: Bytes): RpcFrame {
  return { kind: 'rpc', ...sealSalted(keysOf(deps), message, requestSalt) };
}

function decrypt<T>(deps: Deps, frame: RpcFrame, requestSalt: Bytes): T {
  const message = openSalted<T>(keysOf(deps), frame, requestSalt);
  if (message === undefined)
    throw new MalformedFrame('a peer RPC is not encrypted with the keys of this lineage');
  return message;
}
