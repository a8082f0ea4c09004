/** An ACME client with one account, for the default directory of a PKI mount. */
import { createHash, createHmac, generateKeyPairSync, sign } from 'node:crypto';
import type { AnyJson } from '../../../tools/cluster/api.ts';
import type { Site } from '../../../tools/cluster/builder.ts';

/** For `config/cluster`. Only certificates and ACME messages name it. */
export function mountUrl(mount: string): string {
  return `https://pki.example.com/v1/${mount}`;
}

export function acmeClient(mount: string) {
  const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const jwk = publicKey.export({ format: 'jwk' });
  let identity: object = { jwk };
  function jws(
    path: string,
    header: object,
    payload: object | undefined,
    signer: (message: Buffer) => Buffer,
  ) {
    const parts = [{ ...header, url: `${mountUrl(mount)}/acme/${path}` }, payload].map((part) =>
      Buffer.from(JSON.stringify(part) ?? '').toString('base64url'),
    );
    return {
      protected: parts[0],
      payload: parts[1],
      signature: signer(Buffer.from(parts.join('.'))).toString('base64url'),
    };
  }
  /** Without a payload it is a POST-as-GET. */
  async function send(site: Site, path: string, payload?: object) {
    const nonce = (await site.call('GET', `${mount}/acme/new-nonce`)).headers['replay-nonce'];
    const body = jws(path, { alg: 'ES256', nonce, ...identity }, payload, (message) =>
      sign('sha256', message, { key: privateKey, dsaEncoding: 'ieee-p1363' }),
    );
    return site.call('POST', `${mount}/acme/${path}`, body, { token: '' });
  }
  async function register(site: Site, { id, key }: AnyJson) {
    const externalAccountBinding = jws('new-account', { alg: 'HS256', kid: id }, jwk, (message) =>
      createHmac('sha256', Buffer.from(key, 'base64url')).update(message).digest(),
    );
    identity = { jwk };
    const answer = await send(site, 'new-account', {
      termsOfServiceAgreed: true,
      contact: ['mailto:ann@example.com'],
      externalAccountBinding,
    });
    identity = { kid: answer.headers['location'] };
    return answer;
  }
  const thumbprint = createHash('sha256')
    .update(JSON.stringify(jwk, ['crv', 'kty', 'x', 'y']))
    .digest('base64url');
  return { send, register, thumbprint };
}
