/**
 * Validates the registered claims (RFC 7519, section 4.1): issuer, audience and validity period. Times that a token omits are
 * derived from the others, as in Vault.
 */
import type { Claims } from './signed-token.ts';

export type Leeways = {
  /** Each in ms. 0 uses Vault's default; a negative value allows no leeway. */
  readonly expirationMs: number;
  readonly notBeforeMs: number;
  readonly clockSkewMs: number;
};

export type Expected = {
  /** '' accepts any issuer. */
  readonly issuer: string;
  readonly subject: string;
  /** One of them has to be in the token, unless there are none. */
  readonly audiences: readonly string[];
  readonly leeways: Leeways;
  /** Whether a token without time claims is valid at any time. */
  readonly timeless?: true;
};

export const NO_LEEWAYS: Leeways = { expirationMs: 0, notBeforeMs: 0, clockSkewMs: 0 };

/** The default leeway for a time that a token omits, ms. */
const WINDOW_MS = 150_000;
/** The allowed clock skew between issuer and server, ms. */
const CLOCK_SKEW_MS = 60_000;

/** Validates the claims at the time `now`. Returns Vault's error message, or undefined if they are valid. */
export function registeredClaimsError(claims: Claims, expected: Expected, now: number): string | undefined {
  const malformed = malformedClaim(claims);
  if (malformed !== undefined) return malformed;
  const { issuer, subject, audiences } = expected;
  if (issuer !== '' && issuer !== claims['iss']) return 'invalid issuer (iss) claim';
  if (subject !== '' && subject !== claims['sub']) return 'invalid subject (sub) claim';
  if (audiences.length > 0 && new Set(audiences).isDisjointFrom(new Set(audiencesOf(claims)))) {
    return 'invalid audience (aud) claim: audience claim does not match any expected audience';
  }
  return timeClaimsError(claims, expected, now);
}

/** Returns the token's audiences, which may be none. */
export function audiencesOf(claims: Claims): readonly string[] {
  const { aud } = claims;
  const all = Array.isArray(aud) ? aud : [aud];
  return all.filter((audience): audience is string => typeof audience === 'string' && audience !== '');
}

function malformedClaim(claims: Claims): string | undefined {
  const present = (name: string) => claims[name] !== undefined && claims[name] !== null;
  const text = ['iss', 'sub'].find((name) => present(name) && typeof claims[name] !== 'string');
  if (text !== undefined) return `the ${text} claim is not a string`;
  const { aud } = claims;
  if (present('aud') && !(Array.isArray(aud) ? aud : [aud]).every((one) => typeof one === 'string')) {
    return 'the aud claim is neither a string nor a list of strings';
  }
  const time = ['exp', 'nbf', 'iat'].find((name) => present(name) && typeof claims[name] !== 'number');
  return time === undefined ? undefined : `the ${time} claim is not a number`;
}

function timeClaimsError(claims: Claims, { leeways, timeless }: Expected, now: number): string | undefined {
  const ms = (name: string) => Math.trunc(Number(claims[name] ?? 0)) * 1000;
  const [issued, expires, notBefore] = [ms('iat'), ms('exp'), ms('nbf')];
  if (issued === 0 && expires === 0 && notBefore === 0) {
    return timeless
      ? undefined
      : 'no issued at (iat), not before (nbf), or expiration time (exp) claims in token';
  }
  const skew = leeway(leeways.clockSkewMs, CLOCK_SKEW_MS);
  const ends = expires || Math.max(issued, notBefore) + leeway(leeways.expirationMs, WINDOW_MS);
  const begins = notBefore || issued || ends - leeway(leeways.notBeforeMs, WINDOW_MS);
  if (now + skew < begins) return 'invalid not before (nbf) claim: token not yet valid';
  if (now - skew > ends) return 'invalid expiration time (exp) claim: token is expired';
  if (now + skew < issued) return 'invalid issued at (iat) claim: token issued in the future';
  return undefined;
}

function leeway(ms: number, byDefault: number): number {
  return ms === 0 ? byDefault : Math.max(0, ms);
}
