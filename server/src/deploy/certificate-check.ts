/** Whether a node can serve with a certificate. A TLS handshake in memory decides, with the rules that its peers will apply. */
import { type KeyObject, X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { isIP } from 'node:net';
import { duplexPair } from 'node:stream';
import { connect, createSecureContext, TLSSocket } from 'node:tls';
import { isCertificate, pemBlocks, pemText } from '@holdfast/api/pem';
import { messageOf, undefinedOnError } from '@holdfast/api/values';
import { keyPem } from '../outside/key-pair.ts';
import { LAYOUT } from './layout.ts';

/** Parses the certificates in a PEM, DER or PKCS#7 file. Returns none if any is damaged. */
export function certificatesIn(file: Buffer | undefined): readonly X509Certificate[] {
  if (file === undefined) return [];
  const blocks = pemBlocks(pemText(file)).filter(isCertificate);
  const encoded = blocks.length === 0 ? [file] : blocks.map(({ base64 }) => Buffer.from(base64, 'base64'));
  return undefinedOnError(() => encoded.map((der) => new X509Certificate(der))) ?? [];
}

/** The certificate of `key`, followed by its issuers in `file`, in whatever order the file has them. */
export function chainFor(key: KeyObject, file: Buffer | undefined): readonly X509Certificate[] {
  const all = certificatesIn(file);
  const chain = all.filter((one) => one.checkPrivateKey(key)).slice(0, 1);
  for (const below of chain) {
    const above = all.find((one) => !chain.includes(one) && below.checkIssued(one));
    if (above !== undefined) chain.push(above);
  }
  return chain;
}

/** Returns why `chain` and `key` cannot serve `names` to a client that trusts `ca`, or undefined if they can. */
export async function whyUnusable(
  chain: readonly X509Certificate[],
  key: KeyObject,
  names: readonly string[],
  ca: string,
): Promise<string | undefined> {
  const [leaf] = chain;
  if (leaf === undefined) return 'it is not a certificate for the key of this host';
  if (leaf.ca) return 'it is a CA certificate, with which this host could issue others';
  const missing = names.filter(
    (name) => !(isIP(name) ? leaf.checkIP(name) : leaf.checkHost(name, { subject: 'never' })),
  );
  if (missing.length > 0) return `its subject alternative names lack ${missing.join(', ')}`;
  if (ca === '') return `save the root certificate of your CA as ${LAYOUT.ca}`;
  const [near, far] = duplexPair();
  try {
    const secureContext = createSecureContext({ cert: chain.join(''), key: keyPem(key) });
    const server = new TLSSocket(far, { isServer: true, secureContext });
    // Without partial chains, which HAProxy does not accept.
    const client = connect({
      socket: near,
      ca,
      rejectUnauthorized: true,
      checkServerIdentity: () => undefined,
    });
    server.on('error', (error) => client.destroy(error));
    await once(client, 'secureConnect');
    client.destroy();
    return undefined;
  } catch (error) {
    return `a client that trusts ${LAYOUT.ca} refuses it (${messageOf(error).split(';')[0]})`;
  } finally {
    near.destroy();
    far.destroy();
  }
}
