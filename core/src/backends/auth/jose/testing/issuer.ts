/**
 * A fake OIDC issuer with real keys: discovery, key set, and the authorization code flow with PKCE. It handles requests in core's
 * format, so it works both in memory and behind a socket.
 */
import assert from 'node:assert/strict';
import { fromBase64, text, toBase64Url, utf8 } from '../../../../base/bytes.ts';
import type { Crypto } from '../../../../base/crypto.ts';
import type { KeyType, SignatureScheme } from '../../../../base/keys.ts';
import type { HttpReply, OutboundRequest } from '../../../../base/outside.ts';
import { reply } from '../../../../base/testing/outside.ts';

type Claims = Readonly<Record<string, unknown>>;

const WAYS = {
  RS256: ['rsa-2048', { kind: 'rsa-pkcs1v15', hash: 'sha2-256' }],
  PS384: ['rsa-2048', { kind: 'rsa-pss', hash: 'sha2-384', saltLength: 'hash' }],
  ES256: ['ecdsa-p256', { kind: 'ecdsa', hash: 'sha2-256', form: 'jws' }],
  ES512: ['ecdsa-p521', { kind: 'ecdsa', hash: 'sha2-512', form: 'jws' }],
  EdDSA: ['ed25519', { kind: 'ed25519' }],
} as const satisfies Readonly<Record<string, readonly [KeyType, SignatureScheme]>>;

export type Algorithm = keyof typeof WAYS;

const part = (value: unknown) => toBase64Url(utf8(JSON.stringify(value)));

/** A key that signs tokens. */
export async function signer({ keys }: Crypto, algorithm: Algorithm, kid = '') {
  const [type, scheme] = WAYS[algorithm];
  const der = await keys.generate(type, { queueKey: 'issuer' });
  const publicKey = keys.read(der)?.publicKey;
  assert.ok(publicKey);
  const named = kid !== '' && { kid };
  return {
    pem: keys.toPem(publicKey, 'spki'),
    jwk: { ...keys.toJwk(publicKey), ...named },
    async sign(claims: Claims, header: Claims = {}): Promise<string> {
      const message = `${part({ alg: algorithm, typ: 'JWT', ...named, ...header })}.${part(claims)}`;
      return `${message}.${toBase64Url(await keys.sign(der, scheme, utf8(message)))}`;
    },
  };
}

export type Signer = Awaited<ReturnType<typeof signer>>;

export const CLIENT = { id: 'holdfast', secret: 'a secret & more' };

type Login = { readonly claims: Claims; readonly challenge: string; readonly redirectUri: string };

/** Creates the fake issuer at `url`. `now` is its clock, in ms. */
export async function testIssuer(crypto: Crypto, url: string, now: () => number) {
  const logins = new Map<string, Login>();
  const asked: string[] = [];
  let keys: readonly Signer[] = [await signer(crypto, 'RS256', 'first')];
  let dead = false;
  let secretInForm = false;

  /** Signs with the newest key. Time claims default to the current time. */
  function sign(claims: Claims): Promise<string> {
    const seconds = Math.trunc(now() / 1000);
    const newest = keys[0];
    assert.ok(newest);
    return newest.sign({ iss: url, iat: seconds, exp: seconds + 300, ...claims });
  }

  async function tokens({ headers = {}, body = '' }: OutboundRequest): Promise<HttpReply> {
    const form = new URLSearchParams(body);
    const proof = text(fromBase64(headers['authorization']?.replace('Basic ', '') ?? '') ?? new Uint8Array());
    const isClient = secretInForm
      ? proof === '' && form.get('client_id') === CLIENT.id && form.get('client_secret') === CLIENT.secret
      : proof === `${CLIENT.id}:${new URLSearchParams({ x: CLIENT.secret }).toString().slice(2)}`;
    if (!isClient) return reply({ error: 'invalid_client' }, 401);
    const login = logins.get(form.get('code') ?? '');
    logins.delete(form.get('code') ?? '');
    const challenge = toBase64Url(crypto.sha256(utf8(form.get('code_verifier') ?? '')));
    if (login?.challenge !== challenge || login.redirectUri !== form.get('redirect_uri')) {
      return reply({ error: 'invalid_grant', error_description: 'no such code' }, 400);
    }
    const access = `access ${login.claims['sub']}`;
    const hash = crypto.sha256(utf8(access));
    const idToken = await sign({ at_hash: toBase64Url(hash.slice(0, 16)), ...login.claims });
    return reply({ id_token: idToken, access_token: access, token_type: 'Bearer' });
  }

  return {
    url,
    asked,
    sign,
    /** Replaces the key set with a single new key. */
    async rotate(algorithm: Algorithm, kid: string) {
      keys = [await signer(crypto, algorithm, kid)];
    },
    /** From now on the client is registered with `client_secret_post`, which discovery does not tell. */
    wantSecretInForm() {
      secretInForm = true;
    },
    stop(stopped = true) {
      dead = stopped;
    },
    /** Simulates a browser login of `person` at `address`, and returns the callback's parameters. */
    logIn(
      address: string,
      person: Claims,
    ): { readonly code: string; readonly state: string; readonly uri: string } {
      const { origin, pathname, searchParams: given } = new URL(address);
      const get = (name: string) => given.get(name) ?? '';
      assert.equal(origin + pathname, `${url}/authorize`);
      assert.deepEqual([get('client_id'), get('code_challenge_method')], [CLIENT.id, 'S256']);
      const code = `code-${logins.size}-${asked.length}`;
      const claims = { aud: CLIENT.id, nonce: get('nonce'), ...person };
      logins.set(code, { claims, challenge: get('code_challenge'), redirectUri: get('redirect_uri') });
      return { code, state: get('state'), uri: get('redirect_uri') };
    },
    async answer(question: OutboundRequest): Promise<HttpReply> {
      const path = question.url.slice(url.length);
      asked.push(path);
      if (dead) throw new Error(`${url} is not responding`);
      switch (path) {
        case '/.well-known/openid-configuration':
          return reply({
            issuer: url,
            jwks_uri: `${url}/keys`,
            authorization_endpoint: `${url}/authorize`,
            token_endpoint: `${url}/token`,
            userinfo_endpoint: `${url}/userinfo`,
          });
        case '/keys':
          return reply({ keys: keys.map(({ jwk }) => ({ ...jwk, use: 'sig' })) });
        case '/token':
          return tokens(question);
        case '/userinfo': {
          const sub = question.headers?.['authorization']?.replace('Bearer access ', '');
          return reply({ sub, team: 'blue' });
        }
        default:
          return reply({}, 404);
      }
    },
  };
}
