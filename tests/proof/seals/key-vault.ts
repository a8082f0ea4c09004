/** A mock of Azure Key Vault, Microsoft Entra ID and the identity endpoint of App Service, from their API references. */
import { generateKeyPairSync, type KeyObject, privateDecrypt, publicEncrypt, randomBytes } from 'node:crypto';
import type { MockRequest, MockResponse } from './stand-in.ts';

export const CLIENT = { tenant_id: 'tenant', client_id: 'client', client_secret: 'hush' } as const;
export const FEDERATED_TOKEN = 'a.federated.token';
export const IDENTITY_HEADER = 'identity-header';

type Version = { readonly key: string; readonly id: string; readonly secret: KeyObject; isEnabled: boolean };

const failure = (status: number, code: string, message: string, inner?: string): MockResponse => [
  status,
  { error: { code, message, ...(inner && { innererror: { code: inner } }) } },
];

export class KeyVault {
  /** The audience of each token that was issued. */
  readonly tokens = new Map<string, string>();
  readonly #versions: Version[] = [];

  rotate(key: string): Version {
    const secret = generateKeyPairSync('rsa', { modulusLength: 2048 }).privateKey;
    const version = { key, id: randomBytes(16).toString('hex'), secret, isEnabled: true };
    this.#versions.push(version);
    return version;
  }

  answer(asked: MockRequest): MockResponse {
    const { url, headers, body } = asked;
    if (!url.pathname.startsWith('/keys/')) return this.#login(asked);
    if (!this.tokens.has(headers.authorization ?? ''))
      return failure(401, 'Unauthorized', 'AKV10000: missing a Bearer token.');
    if (!url.searchParams.has('api-version'))
      return failure(400, 'BadParameter', 'api-version must be specified');
    const [, , key, id, operation] = url.pathname.split('/');
    const version = this.#versions.findLast((one) => one.key === key && (id ?? one.id) === one.id);
    if (version === undefined)
      return failure(404, 'KeyNotFound', `A key with (name/id) ${key} was not found.`);
    if (!version.isEnabled)
      return failure(403, 'Forbidden', 'Operation is not allowed on a disabled key.', 'KeyDisabled');
    const kid = `${url.origin}/keys/${key}/${version.id}`;
    if (operation === undefined) return [200, { key: { kid, kty: 'RSA' }, attributes: { enabled: true } }];
    const { alg, value } = JSON.parse(body);
    if (alg !== 'RSA-OAEP-256' || !/^[\w-]+$/.test(value))
      return failure(400, 'BadParameter', 'Invalid request.');
    try {
      const run = operation === 'wrapkey' ? publicEncrypt : privateDecrypt;
      const result = run({ key: version.secret, oaepHash: 'sha256' }, Buffer.from(value, 'base64url'));
      return [200, { kid, value: result.toString('base64url') }];
    } catch {
      return failure(400, 'BadParameter', 'The parameter is incorrect.');
    }
  }

  #login({ url, headers, body }: MockRequest): MockResponse {
    if (url.pathname === '/msi')
      return headers['x-identity-header'] === IDENTITY_HEADER
        ? this.#issue(url.searchParams.get('resource'))
        : [401, {}];
    const tenant = `${url.origin}/${CLIENT.tenant_id}`;
    if (url.href === `${tenant}/v2.0/.well-known/openid-configuration`) {
      const endpoints = {
        token_endpoint: `${tenant}/oauth2/v2.0/token`,
        authorization_endpoint: `${tenant}/oauth2/v2.0/authorize`,
      };
      return [200, { ...endpoints, issuer: `${tenant}/v2.0`, jwks_uri: `${tenant}/discovery/v2.0/keys` }];
    }
    const form = new URLSearchParams(body);
    const isKnown =
      form.get('client_secret') === CLIENT.client_secret || form.get('client_assertion') === FEDERATED_TOKEN;
    if (isKnown && form.get('client_id') === CLIENT.client_id) return this.#issue(form.get('scope'));
    return [
      401,
      { error: 'invalid_client', error_description: 'AADSTS7000215: Invalid client secret provided.' },
    ];
  }

  #issue(audience: string | null): MockResponse {
    const access_token = randomBytes(16).toString('hex');
    this.tokens.set(`Bearer ${access_token}`, audience ?? '');
    const expires_on = String(Math.floor(Date.now() / 1000) + 3599);
    return [200, { access_token, token_type: 'Bearer', expires_in: 3599, expires_on }];
  }
}
