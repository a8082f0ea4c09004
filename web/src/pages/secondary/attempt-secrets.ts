/** This browser's secrets from an attempt to generate an operation token. None may be mistaken for those of the next attempt. */
import { dropSecrets, keepSecret, secretsStore } from '../../session/secrets.ts';

export function keepAttemptToken(token: string): void {
  keepSecret('attempt-token', token);
  keepSecret('operation-token', token);
}

export function usesAttemptToken(): boolean {
  const { 'attempt-token': made, 'operation-token': used } = secretsStore.get();
  return made !== undefined && made === used;
}

export function dropAttempt(): void {
  if (usesAttemptToken()) dropSecrets('operation-token');
  dropSecrets('otp', 'otp-nonce', 'pgp-fingerprint', 'encoded-token', 'seen-nonce', 'attempt-token');
}
