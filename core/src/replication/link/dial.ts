/** How a secondary connects to its primary: address by address, pinned by public key, then the protocol's handshake. */

import { toHex } from '../../base/bytes.ts';
import type { Env, Signal } from '../../base/env.ts';
import { CONNECT_MS_MAX } from '../../base/limits.ts';
import { Fault } from '../../base/refusal.ts';
import { createScope } from '../../base/scope.ts';
import { FrameChannel } from './frames/channel.ts';
import type { AnyFrame, FrameCodec } from './frames/codec.ts';
import type { Connection, ReplicationNetwork } from './network.ts';
import { addressesOf, materialOf, type PrimaryLink } from './primary-link.ts';

/** How long an address has before the next one is dialled as well, ms. */
const NEXT_ADDRESS_MS = 500;
const NO_ADDRESS = 'the primary has no address';

/** The primary was reached and refused the handshake. A protocol extends this with its reasons. */
export class HandshakeRefused extends Error {
  override readonly name: string = 'HandshakeRefused';
}

/** The client's side of a protocol. `Result` is what its handshake returns. */
export type ClientProtocol<F extends AnyFrame, Result> = {
  readonly alpn: string;
  readonly codec: FrameCodec<F>;
  /** Runs only after the peer has shown the primary's key. */
  readonly handshake: (channel: FrameChannel<F>, address: string) => Promise<Result>;
};

/** SHA-256 of the public key info in the peer's certificate, hex (R23). */
export function peerPin(env: Env, connection: Connection): string {
  return toHex(env.crypto.spkiFingerprint(connection.peerCertificate));
}

/**
 * Connects to the first address at which the handshake succeeds. Otherwise throws the first HandshakeRefused, or the
 * last failure when no node refused.
 */
export async function dial<F extends AnyFrame, Result>(
  env: Env,
  network: ReplicationNetwork,
  link: PrimaryLink,
  protocol: ClientProtocol<F, Result>,
  signal: Signal,
  addresses: readonly string[] = addressesOf(link),
): Promise<Result> {
  let failure: unknown = new Fault(NO_ADDRESS);
  for (const address of addresses) {
    if (signal.aborted) throw signal.reason;
    try {
      const options = { material: materialOf(link), alpn: protocol.alpn, timeoutMs: CONNECT_MS_MAX };
      const connection = await network.connect(address, options, signal);
      return await handshakeOver(env, link, protocol, connection, address, signal);
    } catch (error) {
      // A refusal is more informative than a later node that is merely down.
      if (!(failure instanceof HandshakeRefused)) failure = error;
    }
  }
  throw failure;
}

/**
 * As `dial`, but an address that does not answer delays the next one only briefly. For a protocol whose handshake has no
 * effect on a connection that the same client already has.
 */
export async function dialStaggered<F extends AnyFrame, Result extends { readonly channel: FrameChannel<F> }>(
  env: Env,
  network: ReplicationNetwork,
  link: PrimaryLink,
  protocol: ClientProtocol<F, Result>,
  signal: Signal,
  addresses: readonly string[] = addressesOf(link),
): Promise<Result> {
  const race = createScope(signal);
  const results: Result[] = [];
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
  throw (
    failures.find((error) => error instanceof HandshakeRefused) ?? failures.at(-1) ?? new Fault(NO_ADDRESS)
  );
}

/** Checks the pin and runs the handshake on an open connection, which is closed if either fails. */
export async function handshakeOver<F extends AnyFrame, Result>(
  env: Env,
  link: PrimaryLink,
  protocol: ClientProtocol<F, Result>,
  connection: Connection,
  address: string,
  signal: Signal,
): Promise<Result> {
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
    return await protocol.handshake(channel, address);
  } catch (error) {
    channel.close();
    throw error;
  } finally {
    signal.removeEventListener('abort', abort);
  }
}
