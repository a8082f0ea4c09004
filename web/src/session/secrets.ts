/**
 * Holds the secrets that several pages share. They belong to a DR operation token, or to an attempt, the key ceremony that
 * generates one. They are kept in memory, and cleared at logout and when the cluster's role changes, except for a token that
 * `retainedToken` selects. `ceremony.ts` decides which of them survive a reload.
 */
import { createStore, type Store } from './store.ts';

export type SecretName =
  | 'otp'
  | 'otp-nonce'
  /** Fingerprint of the key that the encoded token is encrypted for; empty when it is hidden by an OTP. */
  | 'pgp-fingerprint'
  | 'encoded-token'
  /** The nonce of the attempt that was last seen to run, wherever it was started. */
  | 'seen-nonce'
  /** The token that the attempt generated, once it is decoded or decrypted. */
  | 'attempt-token'
  /**
   * The operation token from before a role change or a new attempt. It is still sent to a listener that requires a token for its
   * status.
   */
  | 'status-token'
  /** The token that DR operations use. It was generated here or pasted. */
  | 'operation-token';

export const secretsStore: Store<Readonly<Partial<Record<SecretName, string>>>> = createStore({});

export function keepSecret(name: SecretName, value: string): void {
  secretsStore.set({ ...secretsStore.get(), [name]: value });
}

/** A batch token, such as the on-call token, is valid on every cluster of the set and in every role. */
export function isBatchToken(token: string | undefined): token is `hvb.${string}` {
  return token?.startsWith('hvb.') === true;
}

export function dropSecrets(...names: readonly SecretName[]): void {
  const left = { ...secretsStore.get() };
  for (const name of names) delete left[name];
  secretsStore.set(left);
}

/** The most copied secrets that are remembered. It covers what one page shows, so that no secret is held longer than necessary. */
const COPIES_MAX = 10;

/** The last secrets that the user has copied here. */
export const copiedStore: Store<ReadonlySet<string>> = createStore<ReadonlySet<string>>(new Set());

export function noteCopied(text: string): void {
  const others = [...copiedStore.get()].filter((other) => other !== text);
  copiedStore.set(new Set([...others, text].slice(-COPIES_MAX)));
}

export function clearSecrets(): void {
  if (Object.keys(secretsStore.get()).length > 0) secretsStore.set({});
  if (copiedStore.get().size > 0) copiedStore.set(new Set());
}

/** Whether `secret` was copied, alone or within a command. */
export function isCopied(copied: ReadonlySet<string>, secret: string): boolean {
  return [...copied].some((text) => text.includes(secret));
}

/**
 * Whether this browser holds the only copy of an operation token's one-time password, its encoded form, or the token itself.
 * Pure.
 */
export function holdsOnlyCopy(
  secrets: Readonly<Partial<Record<SecretName, string>>>,
  copied: ReadonlySet<string>,
): boolean {
  const { otp, 'otp-nonce': nonce, 'encoded-token': encoded, 'operation-token': token } = secrets;
  const only = (secret: string | undefined): boolean =>
    secret !== undefined && secret !== '' && !isBatchToken(secret) && !isCopied(copied, secret);
  // The holder of the PGP key can decrypt the encoded token again.
  const isOwn = (secrets['pgp-fingerprint'] ?? '') === '';
  if (token !== undefined && token !== '' && isOwn) return only(token);
  return only(encoded) || (nonce !== undefined && only(otp));
}
