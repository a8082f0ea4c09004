/**
 * Manages the secrets that this browser holds from an attempt, the key ceremony that generates a DR operation token. They are
 * discarded together, so that none is mistaken for those of the next attempt.
 */
import { dropSecrets, keepSecret, secretsStore } from '../../session/secrets.ts';

/** Stores the token that the attempt generated, and makes it the current operation token. */
export function keepAttemptToken(token: string): void {
  keepSecret('attempt-token', token);
  keepSecret('operation-token', token);
}

/** Whether the current operation token is the one that the attempt generated. */
export function usesAttemptToken(): boolean {
  const { 'attempt-token': generated, 'operation-token': used } = secretsStore.get();
  return generated !== undefined && generated === used;
}

/** Discards all secrets of the attempt, including its token. */
export function dropAttempt(): void {
  if (usesAttemptToken()) dropSecrets('operation-token');
  dropSecrets('otp', 'otp-nonce', 'pgp-fingerprint', 'encoded-token', 'seen-nonce', 'attempt-token');
}
