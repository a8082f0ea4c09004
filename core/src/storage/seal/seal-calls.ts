/**
 * Calls to a key service. Each has a deadline, is counted under Vault's metric names, and fails only with SealError. A slot is an
 * enabled seal with its stored copy of the root key. The slot `isContested` if a disabled seal of the same type may have wrapped
 * that copy, and then only the configured key is tried.
 */
import { messageOf } from '@holdfast/api/values';
import { type Bytes, equalConstantTime, wipe } from '../../base/bytes.ts';
import type { Env, Signal } from '../../base/env.ts';
import { createScope, orAborted } from '../../base/scope.ts';
import { KEY_BYTES } from '../barrier/keyring.ts';
import {
  type ForeignCiphertext,
  type KeyScope,
  type KeyWrapper,
  SealError,
  type WrappedKey,
} from './key-wrapper.ts';
import type { SealCheck, SealOutcome } from './seal-checks.ts';
import type { SealSlot } from './seal-plan.ts';
import { SEAL_TEXT } from './texts.ts';
import type { WrappedCopy } from './wrapped-root-key.ts';

/** Whether this is the root key of the data. */
export type VerifyRootKey = (rootKey: Bytes) => Promise<boolean>;

/** Long enough for a cloud library to load and to fetch credentials, ms. */
export const SEAL_CALL_MS_MAX = 20_000;

/** Unwraps the root key. Also rejects with SealError if the seal returns any other key. Wipe the result after use. */
export async function unwrapRootKey(
  env: Env,
  { wrapper, isContested }: Omit<SealSlot, 'copy'>,
  copy: WrappedCopy,
  verify: VerifyRootKey,
  signal: Signal,
): Promise<Bytes> {
  const key = await unwrap(env, wrapper, copy, signal, isContested ? 'configured-key' : 'any-key');
  if (key.length === KEY_BYTES && (await verify(key))) return key;
  wipe(key);
  throw new SealError('wrong-key', SEAL_TEXT.otherRootKey);
}

/**
 * Checks a seal with the calls that the next start and the next rewrap will make. A seal without a stored copy of the root key
 * unwraps what it has just wrapped. With `recentWrap`, an earlier check whose wrap is still recent, it only unwraps.
 */
export async function checkSeal(
  env: Env,
  slot: SealSlot,
  verify: VerifyRootKey,
  signal: Signal,
  recentWrap?: SealCheck,
): Promise<SealOutcome> {
  const { wrapper, copy } = slot;
  const unusable = wrapper.reread?.();
  if (unusable !== undefined) return { error: unusable, opens: false, keyId: undefined };
  if (copy !== undefined && recentWrap !== undefined) {
    const error = await unwrapRootKey(env, slot, copy, verify, signal).then(wipe, asSealError);
    if (error) return { error, opens: false, keyId: undefined };
    return { error: undefined, opens: true, keyId: recentWrap.keyId, wrappedAt: recentWrap.wrappedAt };
  }
  const probe = env.entropy.bytes(KEY_BYTES);
  // The unwrap begins first: it tells an HSM seal that its key is in use, so that the wrap does not generate a new one.
  const [failure, wrapped] = await Promise.all([
    copy && unwrapRootKey(env, slot, copy, verify, signal).then(wipe, asSealError),
    (copy ? wrap : wrapVerified)(env, wrapper, probe, signal).catch(asSealError),
  ]);
  const opens = copy !== undefined && !failure;
  if (wrapped instanceof SealError) return { error: failure || wrapped, opens, keyId: undefined };
  return { error: failure || undefined, opens, keyId: wrapped.keyId };
}

/**
 * Wraps `key`, and verifies that it unwraps. A seal that may encrypt but not decrypt would lock the cluster out at the next
 * start.
 */
export async function wrapVerified(
  env: Env,
  wrapper: KeyWrapper,
  key: Bytes,
  signal: Signal,
): Promise<WrappedCopy> {
  const { keyId, ciphertext } = await wrap(env, wrapper, key, signal);
  const unwrapped = await unwrap(env, wrapper, { keyId, ciphertext }, signal, 'any-key');
  const isSame = equalConstantTime(unwrapped, key);
  wipe(unwrapped);
  if (!isSame) throw new SealError('wrong-key', 'the key service does not decrypt what it has encrypted');
  return { type: wrapper.type, name: wrapper.name, keyId, ciphertext };
}

/** Decrypts a value that the seal of a Vault or OpenBao cluster encrypted. */
export function unwrapForeign(
  env: Env,
  wrapper: KeyWrapper,
  foreign: ForeignCiphertext,
  signal: Signal,
): Promise<Bytes> {
  return call(env, wrapper, 'decrypt', signal, (until) => wrapper.unwrapForeign(foreign, until));
}

/** Returns a SealError, and throws anything else, such as the end of the caller's scope. */
export function asSealError(error: unknown): SealError {
  if (error instanceof SealError) return error;
  throw error;
}

/** Formats a seal's failure for operators, with the seal's name. */
export function problemOf(
  { name }: Pick<KeyWrapper, 'name'>,
  { message }: { readonly message: string },
): string {
  return `seal "${name}": ${message}`;
}

function wrap(env: Env, wrapper: KeyWrapper, plaintext: Bytes, signal: Signal): Promise<WrappedKey> {
  return call(env, wrapper, 'encrypt', signal, (until) => wrapper.wrap(plaintext, until));
}

function unwrap(
  env: Env,
  wrapper: KeyWrapper,
  wrapped: WrappedKey,
  signal: Signal,
  scope: KeyScope,
): Promise<Bytes> {
  return call(env, wrapper, 'decrypt', signal, (until) => wrapper.unwrap(wrapped, until, scope));
}

async function call<T>(
  { clock, timers, metrics }: Env,
  { name }: KeyWrapper,
  operation: 'encrypt' | 'decrypt',
  signal: Signal,
  work: (signal: Signal) => Promise<T>,
): Promise<T> {
  if (signal.aborted) throw signal.reason;
  const names = [`vault.seal.${operation}`, `vault.seal.${name}.${operation}`];
  const begun = clock.monotonic();
  const deadline = createScope(signal);
  timers.sleep(SEAL_CALL_MS_MAX, deadline.signal).then(deadline.end, () => undefined);
  try {
    return await orAborted(work(deadline.signal), deadline.signal);
  } catch (error) {
    if (signal.aborted) throw signal.reason;
    for (const metric of names) metrics.increment(`${metric}.error`);
    if (deadline.signal.aborted)
      throw new SealError('unreachable', `no answer within ${SEAL_CALL_MS_MAX / 1000} s`);
    throw error instanceof SealError ? error : new SealError('unreachable', messageOf(error));
  } finally {
    void deadline.end();
    for (const metric of names) {
      metrics.increment(metric);
      metrics.sample(`${metric}.time`, clock.monotonic() - begun);
    }
  }
}
