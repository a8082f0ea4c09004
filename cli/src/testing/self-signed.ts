/** A self-signed certificate for 127.0.0.1, generated here so that the repository contains no key. */
import { generateKeyPairSync, sign } from 'node:crypto';

export type SelfSigned = { readonly cert: string; readonly key: string };

/** With another `issuer` name it looks like a certificate of an unknown CA. */
export function selfSigned(issuer = 'test'): SelfSigned {
  const { privateKey, publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const ecdsaWithSha256 = der(0x30, Buffer.from('06082a8648ce3d040302', 'hex'));
  const name = (text: string) =>
    der(0x30, der(0x31, der(0x30, Buffer.from('0603550403', 'hex'), der(0x0c, Buffer.from(text)))));
  const validity = der(
    0x30,
    der(0x17, Buffer.from('200101000000Z')),
    der(0x17, Buffer.from('491231235959Z')),
  );
  const address = der(0x30, der(0x87, Buffer.from([127, 0, 0, 1])));
  const altName = der(0x30, Buffer.from('0603551d11', 'hex'), der(0x04, address));
  const authority = der(
    0x30,
    Buffer.from('0603551d130101ff', 'hex'),
    der(0x04, Buffer.from('30030101ff', 'hex')),
  );
  const body = der(
    0x30,
    Buffer.from('a003020102', 'hex'), // version 3
    Buffer.from('020101', 'hex'), // serial number 1
    ecdsaWithSha256,
    name(issuer),
    validity,
    name('test'),
    publicKey.export({ type: 'spki', format: 'der' }),
    der(0xa3, der(0x30, altName, authority)),
  );
  const signature = der(0x03, Buffer.from([0]), sign('sha256', body, privateKey));
  const certificate = der(0x30, body, ecdsaWithSha256, signature);
  const lines = certificate.toString('base64').match(/.{1,64}/g) ?? [];
  return {
    cert: `-----BEGIN CERTIFICATE-----\n${lines.join('\n')}\n-----END CERTIFICATE-----\n`,
    key: String(privateKey.export({ type: 'pkcs8', format: 'pem' })),
  };
}

/** One value of DER: tag, length, content. */
function der(tag: number, ...content: readonly Buffer[]): Buffer {
  const body = Buffer.concat(content);
  const length =
    body.length < 128
      ? Buffer.from([body.length])
      : body.length < 256
        ? Buffer.from([0x81, body.length])
        : Buffer.from([0x82, body.length >> 8, body.length & 0xff]);
  return Buffer.concat([Buffer.from([tag]), length, body]);
}

/** A client's TLS settings when nothing is configured. */
export const NO_TLS = {
  caCert: '',
  caCertBytes: '',
  caPath: '',
  clientCert: '',
  clientKey: '',
  serverName: '',
  skipVerify: false,
};
