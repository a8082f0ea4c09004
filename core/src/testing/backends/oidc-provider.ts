/** A user and a client that log in through a provider, for tests on complete servers. */
import { fromBase64, text } from '../../base/bytes.ts';
import type { Json } from '../../model/logical/request.ts';
import type { Answer, Site, Sites } from '../sites.ts';

export const OIDC = 'identity/oidc';
export const CALLBACK = 'https://app.test/callback';

export type Credentials = { readonly client_id: string; readonly client_secret?: string };

export function claimsIn(idToken: string): Json {
  return JSON.parse(text(fromBase64(idToken.split('.')[1] ?? '') ?? new Uint8Array()));
}

/** Status, error and description of an OAuth response. */
export function outcome(answer: Answer): string {
  return answer.status === 200
    ? 'ok'
    : `${answer.status} ${answer.text('error')}: ${answer.text('error_description')}`;
}

/** Adds a fast signing key, and an AppRole whose logins all share one entity. */
export async function prepare(site: Site): Promise<void> {
  await site.write(`${OIDC}/key/fast`, { algorithm: 'EdDSA', allowed_client_ids: '*' });
  await site.write('sys/auth/approle', { type: 'approle' });
  await site.write('auth/approle/role/ann', { role_id: 'ann', local_secret_ids: true });
}

export class Flow {
  readonly #sites: Sites;
  readonly site: Site;

  constructor(sites: Sites, site: Site) {
    this.#sites = sites;
    this.site = site;
  }

  send(path: string, body: Json, token?: string): Promise<Answer> {
    return this.#sites.settle(this.site.send('update', path, body, token));
  }

  /** `host` becomes the metadata of this login's alias. */
  async logIn(host = 'a'): Promise<{ readonly token: string; readonly entity: string }> {
    const made = await this.send('auth/approle/role/ann/secret-id', { metadata: JSON.stringify({ host }) });
    const secret = { role_id: 'ann', secret_id: made.text('data.secret_id') };
    const login = await this.send('auth/approle/login', secret, '');
    return { token: login.text('auth.client_token'), entity: login.text('auth.entity_id') };
  }

  async client(name: string, settings: Json = {}): Promise<Credentials> {
    const usual = { key: 'fast', redirect_uris: [CALLBACK], assignments: 'allow_all' };
    await this.#sites.settle(this.site.write(`${OIDC}/client/${name}`, { ...usual, ...settings }));
    const read = await this.site.read(`${OIDC}/client/${name}`);
    const secret = read.at('data.client_secret');
    return {
      client_id: read.text('data.client_id'),
      ...(typeof secret === 'string' && { client_secret: secret }),
    };
  }

  authorize(
    token: string,
    { client_id }: Credentials,
    more: Json = {},
    provider = 'default',
  ): Promise<Answer> {
    const usual = { client_id, redirect_uri: CALLBACK, response_type: 'code', scope: 'openid', state: 's' };
    return this.send(`${OIDC}/provider/${provider}/authorize`, { ...usual, ...more }, token);
  }

  async code(...request: Parameters<Flow['authorize']>): Promise<string> {
    return (await this.authorize(...request)).text('code');
  }

  exchange(code: string, client: Credentials, more: Json = {}, provider = 'default'): Promise<Answer> {
    const usual = { code, grant_type: 'authorization_code', redirect_uri: CALLBACK };
    return this.send(`${OIDC}/provider/${provider}/token`, { ...usual, ...client, ...more }, '');
  }

  /** The response of the token endpoint after a whole login. */
  async tokens(token: string, client: Credentials, more: Json = {}, provider = 'default'): Promise<Answer> {
    return this.exchange(await this.code(token, client, more, provider), client, {}, provider);
  }

  userinfo(accessToken: string, provider = 'default'): Promise<Answer> {
    return this.site.send('read', `${OIDC}/provider/${provider}/userinfo`, {}, accessToken);
  }
}
