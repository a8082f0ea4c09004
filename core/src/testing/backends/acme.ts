/** A PKI mount with ACME, and clients and hosts in memory. */
import { createHash, generateKeyPairSync, sign } from 'node:crypto';
import { certify } from '../../base/x509/testing/authority.ts';
import type { AnyJson } from '../../model/logical/testing/request.ts';
import { pkiWorld } from './pki.ts';

export const BASE = 'https://vault.example/v1/pki/';
const encoded = (value: unknown) =>
  value === undefined ? '' : Buffer.from(JSON.stringify(value)).toString('base64url');
const digest = (text: string) => createHash('sha256').update(text).digest('base64url');
export const kindOf = (answer: AnyJson) => answer.type?.split(':').at(-1);

export function jws(header: object, payload: unknown, signed: (message: Buffer) => Buffer) {
  return {
    protected: encoded(header),
    payload: encoded(payload),
    signature: signed(Buffer.from(`${encoded(header)}.${encoded(payload)}`)).toString('base64url'),
  };
}

export async function acmeWorld(config: object = {}) {
  const published = new Map<string, string>();
  const world = await pkiWorld({
    page: async ({ host }, path) => published.get(host + path) ?? 'a private page',
    records: async ({ host }) => [published.get(host) ?? 'other'],
    certificate: async ({ host }) => (await certify('CN=host', { dns: [host] })).der,
  });
  await world.write('config/cluster', { path: BASE });
  await world.write('config/acme', { enabled: true, ...config });

  function client(directory = 'acme/', remoteAddress = '192.0.2.1') {
    const { privateKey, publicKey } = generateKeyPairSync('ed25519');
    const jwk = publicKey.export({ format: 'jwk' });
    const thumbprint = digest(JSON.stringify(jwk, ['crv', 'kty', 'x']));
    const signed = (header: object, payload: unknown) =>
      jws({ alg: 'EdDSA', ...header }, payload, (message) => sign(null, message, privateKey));
    let kid: string | undefined;
    async function post(place: string, payload?: object, header: object = {}): Promise<AnyJson> {
      const url = new URL(place, BASE + directory).href;
      await world.ask('read', 'acme/new-nonce');
      const body = signed(
        { url, nonce: world.node.headers()['replay-nonce'], ...(kid ? { kid } : { jwk }), ...header },
        payload,
      );
      const answer = await world.ask('update', url.slice(BASE.length), { token: '', body, remoteAddress });
      if (place === 'new-account') kid = world.node.headers()['location'];
      return answer.status < 400 ? answer.body : JSON.parse(answer.body);
    }
    async function order(value: string, type = 'dns') {
      await post('new-account', {});
      return post('new-order', { identifiers: [{ type, value }] });
    }
    async function publish(ordered: AnyJson): Promise<string> {
      const {
        identifier,
        challenges: [{ token, url }],
      } = await post(ordered.authorizations[0]);
      published.set(`${identifier.value}/.well-known/acme-challenge/${token}`, `${token}.${thumbprint}\n`);
      published.set(`_acme-challenge.${identifier.value}`, digest(`${token}.${thumbprint}`));
      return url;
    }
    const finalize = async (ordered: AnyJson, names: object = {}) =>
      post(ordered.finalize, { csr: await world.csr({ format: 'der', ...names }) });
    return { privateKey, jwk, signed, post, order, publish, finalize, kid: () => kid ?? '' };
  }
  return { ...world, client };
}
