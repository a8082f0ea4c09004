/** Users who log in with a JWT, and the policies of their teams. */
import { generateKeyPairSync, hash } from 'node:crypto';
import { signJwt } from '../../tools/cluster/jwt.ts';
import type { Client } from './client.ts';
import type { Call } from './load.ts';
import { secretPath } from './secrets.ts';

export const AUDIENCE = 'bench';
/** The JWT mount on which the entities of a data set have their aliases. */
export const PEOPLE_MOUNT = 'people';
export const ENTITIES_PER_POLICY = 10;
const JWT_TTL_S = 86_400;

export const teamName = (n: number): string => `team-${n}`;
export const personName = (n: number): string => `person-${n}`;

/** Returns the ID of an entity in a data set. The IDs are distributed like random ones. */
export function entityIdOf(n: number): string {
  return hash('sha256', personName(n)).replace(/^(.{8})(.{4})(.{4})(.{4})(.{12}).*/, '$1-$2-$3-$4-$5');
}

/** Returns a team's policy: ten rules, one of them for the secret that all users read. */
export function policyOf(team: string): string {
  return [
    ...['data', 'metadata', 'delete', 'undelete'].map((part) => `secret/${part}/${team}/*`),
    ...['transit/encrypt', 'transit/decrypt', 'pki/issue', 'ssh/sign'].map((path) => `${path}/${team}`),
    `database/creds/${team}-*`,
    secretPath(0),
  ]
    .map((path) => `path "${path}" {\n  capabilities = ["create", "read", "update", "list"]\n}\n`)
    .join('');
}

export function readsWith(tokens: readonly string[]): readonly Call[] {
  return tokens.map((token) => ({ path: secretPath(0), token }));
}

export class IdentityProvider {
  readonly keys = generateKeyPairSync('rsa', { modulusLength: 2048 });

  jwt(claims: Readonly<Record<string, unknown>>): string {
    const iat = Math.floor(Date.now() / 1000);
    return signJwt(
      { alg: 'RS256' },
      { aud: [AUDIENCE], iat, nbf: iat, exp: iat + JWT_TTL_S, ...claims },
      this.keys.privateKey,
    );
  }

  /** Configures an enabled JWT mount to trust this provider. */
  async configure(client: Client, mount: string, policies: readonly string[] = []): Promise<void> {
    await client.call('POST', `auth/${mount}/config`, {
      jwt_validation_pubkeys: [this.keys.publicKey.export({ type: 'spki', format: 'pem' })],
    });
    await client.call('POST', `auth/${mount}/role/staff`, {
      role_type: 'jwt',
      user_claim: 'sub',
      groups_claim: 'groups',
      bound_audiences: [AUDIENCE],
      token_policies: policies,
    });
  }

  login(mount: string, person: number, groups: readonly string[] = []): Call {
    const jwt = this.jwt({ sub: personName(person), groups });
    return { path: `auth/${mount}/login`, body: JSON.stringify({ role: 'staff', jwt }) };
  }
}

export type Login = { readonly client_token: string; readonly entity_id: string };

export async function logIn(client: Client, calls: readonly Call[]): Promise<readonly Login[]> {
  const logins: Login[] = [];
  await client.many(calls.length, async (n) => {
    logins[n] = (await client.json('POST', calls[n]?.path ?? '', calls[n]?.body)).auth;
  });
  return logins;
}
