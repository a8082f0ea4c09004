/** A JWT as an issuer outside of the cluster signs it, independent of our own code. */
import { type KeyObject, sign } from 'node:crypto';

type Header = { readonly alg: 'EdDSA' | 'ES256' | 'RS256'; readonly kid?: string; readonly typ?: string };

export function signJwt(header: Header, claims: object, key: KeyObject): string {
  const signed = [header, claims]
    .map((part) => Buffer.from(JSON.stringify(part)).toString('base64url'))
    .join('.');
  const digest = header.alg === 'EdDSA' ? null : 'sha256';
  const signature = sign(digest, Buffer.from(signed), { key, dsaEncoding: 'ieee-p1363' });
  return `${signed}.${signature.toString('base64url')}`;
}
