/** Validates the ID token of a browser login (OpenID Connect Core 1.0, section 3.1.3.7). */
import { toBase64Url, utf8 } from '../../../../base/bytes.ts';
import type { DigestAlgorithm } from '../../../../base/crypto.ts';
import type { Env } from '../../../../base/env.ts';
import type { FetchContext } from '../../jose/fetch.ts';
import { signatureError } from '../../jose/key-set.ts';
import {
  audiencesOf,
  type Leeways,
  NO_LEEWAYS,
  registeredClaimsError,
} from '../../jose/registered-claims.ts';
import { type Claims, readToken } from '../../jose/signed-token.ts';
import type { Config } from '../config.ts';
import type { Discovery } from '../discovery.ts';
import type { Role } from '../role.ts';
import type { StartedLogin } from './started.ts';

/** The allowed clock skew between issuer and server, ms. */
const CLOCK_SKEW_MS = 60_000;

/**
 * A token without `iat` and `nbf` is valid at any time before its `exp`, as in Vault. The nonce proves that it was issued for
 * this login, so it is no older than that.
 */
const LEEWAYS: Leeways = { ...NO_LEEWAYS, notBeforeMs: Number.POSITIVE_INFINITY };

/** The inputs against which an ID token is validated. */
export type IdTokenContext = {
  readonly config: Config;
  readonly discovery: Discovery;
  readonly role: Role;
  readonly login: StartedLogin;
  /** The access token that came with the ID token, or ''. */
  readonly accessToken: string;
  readonly code: string;
};

/** Returns the claims of a token that is valid for this login, or why it is invalid. */
export async function verifiedClaims(
  external: FetchContext,
  text: string,
  context: IdTokenContext,
): Promise<Claims | string> {
  const token = readToken(text);
  if (typeof token === 'string') return token;
  const { config, discovery, role, login } = context;
  const algorithms = config.algorithms.length > 0 ? config.algorithms : ['RS256'];
  if (!algorithms.includes(token.algorithm)) return `id token signed with unsupported algorithm`;
  const wrong = await signatureError(external, token, discovery.keys);
  if (wrong !== undefined) return wrong;
  const { claims } = token;
  if (!claims['exp']) return 'the exp claim is missing';
  const expected = { subject: '', audiences: role.boundAudiences ?? [], leeways: LEEWAYS };
  return (
    registeredClaimsError(claims, { ...expected, issuer: discovery.issuer }, external.env.clock.now()) ??
    wrongParty(claims, config.clientId) ??
    wrongLogin(claims, login) ??
    wrongHash(external.env, token.algorithm, claims, context) ??
    claims
  );
}

/** Checks that this client is an audience and, if there are several, the authorized party. */
function wrongParty(claims: Claims, clientId: string): string | undefined {
  const { sub, azp } = claims;
  if (typeof sub !== 'string' || sub === '') return 'the sub claim is missing';
  const audiences = audiencesOf(claims);
  if (azp !== undefined && azp !== clientId) return 'the azp claim names another client';
  if (audiences.includes(clientId) && (audiences.length === 1 || azp === clientId)) return undefined;
  if (audiences.length === 1 && azp === clientId) return undefined;
  return 'the aud claim does not name this client alone';
}

function wrongLogin(claims: Claims, { nonce, loggedInSince }: StartedLogin): string | undefined {
  if (claims['nonce'] !== nonce) return 'invalid id_token nonce';
  if (loggedInSince === 0) return undefined;
  const { auth_time: time } = claims;
  if (typeof time !== 'number') return 'the auth_time claim is missing, which max_age of the role needs';
  const since = time * 1000 + CLOCK_SKEW_MS;
  return since > loggedInSince
    ? undefined
    : "the user's authentication at the issuer is older than max_age allows";
}

const DIGESTS: Readonly<Record<string, DigestAlgorithm>> = {
  256: 'sha2-256',
  384: 'sha2-384',
  512: 'sha2-512',
};

/** Checks the token's optional half-hashes of the code and the access token. */
function wrongHash(env: Env, algorithm: string, claims: Claims, context: IdTokenContext): string | undefined {
  const digest = DIGESTS[algorithm.slice(2)];
  for (const [name, value] of [
    ['at_hash', context.accessToken],
    ['c_hash', context.code],
  ] as const) {
    if (digest === undefined || value === '' || typeof claims[name] !== 'string') continue;
    const hash = env.crypto.digest(digest, utf8(value));
    if (toBase64Url(hash.slice(0, hash.length / 2)) !== claims[name]) return `the ${name} claim does not fit`;
  }
  return undefined;
}
