/**
 * Connects a secondary to its primary. The `link` holds the primary's addresses, the hash of its public key (the pin), and the
 * secondary's certificate. Each address is tried in turn: the peer must present the pinned key, and then answer the protocol's
 * hello with a welcome. A link's retired credentials are those from before a root key rotation.
 */

import { toHex } from '../../base/bytes.ts';
import type { Env, Signal } from '../../base/env.ts';
import { CONNECT_MS_MAX } from '../../base/limits.ts';
import { Fault } from '../../base/refusal.ts';
import { createScope } from '../../base/scope.ts';
import { ENROLL_TEXT } from './enroll/texts.ts';
import { FrameChannel } from './frames/channel.ts';
import type { AnyFrame, FrameCodec } from './frames/codec.ts';
import { type Connection, NotServing, type ReplicationNetwork, UnknownAuthority } from './network.ts';
import { addressesOf, clientMaterialOf, type PrimaryLink, retiredLinks } from './primary-link.ts';

/** How long to wait for an address before also dialling the next one, in ms. */
const NEXT_ADDRESS_MS = 500;
const NO_ADDRESS = 'the primary has no address';

/** The primary was reached, and one side refused the other. A protocol extends this with its reasons. */
export class RefusedByPrimary extends Error {
  override readonly name = 'RefusedByPrimary';
  /** The same hello would be refused again. */
  readonly isFinal: boolean;

  constructor(message: string, isFinal: boolean) {
    super(message);
    this.isFinal = isFinal;
  }
}

/** The peer does not know the certificates that the primary issued after its last root key rotation. */
export class OlderPrimary extends Fault {
  constructor(address: string, cause: unknown) {
    super(ENROLL_TEXT.olderPrimary(address), cause);
  }
}

/** The client's side of a handshake: one frame each way. */
export type ClientProtocol<F extends AnyFrame, Welcome> = {
  readonly alpn: string;
  readonly codec: FrameCodec<F>;
  /** Called only after the peer has presented the primary's key. */
  hello(): F | Promise<F>;
  /** Throws unless `response` is a welcome that this side accepts. */
  welcomeIn(response: F | undefined): Welcome | Promise<Welcome>;
};

export type Welcomed<F extends AnyFrame, Welcome> = {
  readonly channel: FrameChannel<F>;
  readonly welcome: Welcome;
  readonly address: string;
};

/**
 * Returns the peer's pin: the SHA-256 of the public key info in its certificate, in hex. A peer is accepted by its pin and not by
 * its CA alone, so that a revoked secondary gets nothing more (R23).
 */
export function peerPin(env: Env, connection: Connection): string {
  return toHex(env.crypto.spkiFingerprint(connection.peerCertificate));
}

/** Connects to the first address at which the handshake succeeds. Otherwise throws the most informative failure. */
export async function dial<F extends AnyFrame, Welcome>(
  env: Env,
  network: ReplicationNetwork,
  link: PrimaryLink,
  protocol: ClientProtocol<F, Welcome>,
  signal: Signal,
  addresses: readonly string[] = addressesOf(link),
): Promise<Welcomed<F, Welcome>> {
  const failures: unknown[] = [];
  for (const address of addresses) {
    if (signal.aborted) throw signal.reason;
    try {
      const options = { material: clientMaterialOf(link), alpn: protocol.alpn, timeoutMs: CONNECT_MS_MAX };
      const connection = await network.connect(address, options, signal);
      return await handshakeOver(env, link, protocol, connection, address, signal);
    } catch (error) {
      const isOlder = error instanceof UnknownAuthority && link.retired !== undefined;
      failures.push(isOlder ? new OlderPrimary(address, error) : error);
    }
  }
  throw mostInformative(failures);
}

/**
 * As `dial`, but an address that does not answer delays the next one only briefly. For a protocol whose handshake has no
 * effect on a connection that the same client already has.
 */
export async function dialStaggered<F extends AnyFrame, Welcome>(
  env: Env,
  network: ReplicationNetwork,
  link: PrimaryLink,
  protocol: ClientProtocol<F, Welcome>,
  signal: Signal,
  addresses: readonly string[] = addressesOf(link),
): Promise<Welcomed<F, Welcome>> {
  const race = createScope(signal);
  const results: Welcomed<F, Welcome>[] = [];
  const failures: unknown[] = [];
  const attempts: Promise<unknown>[] = [];
  for (const address of addresses) {
    if (race.signal.aborted) break;
    const attempt = dial(env, network, link, protocol, race.signal, [address]).then(
      (result) => {
        results.push(result);
        return race.end();
      },
      (error: unknown) => failures.push(error),
    );
    attempts.push(attempt);
    await Promise.race([attempt, env.timers.sleep(NEXT_ADDRESS_MS, race.signal).catch(() => undefined)]);
  }
  await Promise.all(attempts);
  await race.end();
  const [first, ...others] = results;
  for (const { channel } of others) channel.close();
  if (first !== undefined) return first;
  if (signal.aborted) throw signal.reason;
  throw mostInformative(failures);
}

/**
 * Picks the failure to report. A refusal is the most informative, then a node that is down, and last a node that is merely not
 * active.
 */
function mostInformative(failures: readonly unknown[]): unknown {
  return (
    failures.find((error) => error instanceof RefusedByPrimary) ??
    failures.find((error) => error instanceof OlderPrimary) ??
    failures.findLast((error) => !(error instanceof NotServing)) ??
    failures[0] ??
    new Fault(NO_ADDRESS)
  );
}

/**
 * Runs `attempt` with `link`, then with each of its retired credentials for as long as the peer does not know them. Use it only
 * to tell a former primary that it was replaced. Whoever has the old keys can respond, so the response must prove that its sender
 * has the current root key.
 */
export async function withAnyCredentials<L extends PrimaryLink, T>(
  link: L,
  attempt: (link: L) => Promise<T>,
  isUnknown: (error: unknown) => boolean = isUnknownAuthority,
): Promise<T> {
  let latest = link;
  for (const older of retiredLinks(link)) {
    try {
      return await attempt(latest);
    } catch (error) {
      if (!isUnknown(error)) throw error;
    }
    latest = older;
  }
  return attempt(latest);
}

/** Whether `error` means that the peer has no certificate from the CA that the caller trusts. */
export function isUnknownAuthority(error: unknown): boolean {
  return error instanceof UnknownAuthority || error instanceof OlderPrimary;
}

/** Checks the pin and runs the handshake on an open connection, which is closed if either fails. */
export async function handshakeOver<F extends AnyFrame, Welcome>(
  env: Env,
  link: PrimaryLink,
  protocol: ClientProtocol<F, Welcome>,
  connection: Connection,
  address: string,
  signal: Signal,
): Promise<Welcomed<F, Welcome>> {
  const channel = new FrameChannel(connection, protocol.codec, env);
  // Stopping the caller's task must not wait for a primary that does not respond.
  const abort = () => channel.close();
  signal.addEventListener('abort', abort, { once: true });
  if (signal.aborted) abort();
  try {
    // The CA also signed the other secondaries, so only the pin identifies the primary.
    if (peerPin(env, connection) !== link.primaryPin) {
      throw new Fault(`${address} does not hold the key of the primary`);
    }
    await channel.sendWithin(await protocol.hello(), CONNECT_MS_MAX);
    const welcome = await protocol.welcomeIn(await channel.receiveWithin(CONNECT_MS_MAX));
    return { channel, welcome, address };
  } catch (error) {
    channel.close();
    throw error;
  } finally {
    signal.removeEventListener('abort', abort);
  }
}
