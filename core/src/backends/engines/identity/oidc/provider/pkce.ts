/** Proof Key for Code Exchange (RFC 7636). */
import { equalConstantTime, toBase64Url, utf8 } from '../../../../../base/bytes.ts';
import type { Env } from '../../../../../base/env.ts';
import { invalidRequest, OAuthError } from './oauth-error.ts';

export type Challenge = { readonly method: 'plain' | 'S256'; readonly value: string };

/** RFC 7636, 4.2. */
const LENGTH_MIN = 43;
const LENGTH_MAX = 128;

/** Validates a code challenge and its method. Throws OAuthError if either is malformed. */
export function parseChallenge(value: string, given: string | undefined): Challenge {
  const method = given || 'plain';
  if (method !== 'plain' && method !== 'S256') throw invalidRequest('invalid code_challenge_method');
  if (value.length < LENGTH_MIN || value.length > LENGTH_MAX) throw invalidRequest('invalid code_challenge');
  return { method, value };
}

/**
 * Checks the verifier, and throws OAuthError if it is wrong. A verifier without a challenge is an error too: an attacker may have
 * stripped the challenge (RFC 9700, 4.8).
 */
export function checkVerifier({ crypto }: Env, challenge: Challenge | undefined, verifier = ''): void {
  if (challenge === undefined) {
    if (verifier !== '') throw invalidRequest('unexpected code_verifier for token exchange');
    return;
  }
  if (verifier === '') throw invalidRequest('expected code_verifier for token exchange');
  const computed = challenge.method === 'plain' ? verifier : toBase64Url(crypto.sha256(utf8(verifier)));
  if (!equalConstantTime(utf8(computed), utf8(challenge.value)))
    throw new OAuthError('invalid_grant', 'invalid code_verifier for token exchange');
}
