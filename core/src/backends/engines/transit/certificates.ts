/** <mount>/keys/{name}/csr and set-certificate: certificates for keys that stay here. */
import { transitKeyCsr, transitKeySetCertificate } from '@holdfast/api/endpoints/transit-keys';
import { hasDamagedBlock } from '@holdfast/api/pem';
import { type Bytes, EMPTY, equalConstantTime, fromBase64, toBase64 } from '../../../base/bytes.ts';
import { BIT_STRING, CONTEXT_0, element, INTEGER, readElement, SEQUENCE } from '../../../base/der.ts';
import type { Env } from '../../../base/env.ts';
import type { Key as KeyPair, SignatureScheme } from '../../../base/keys.ts';
import { pem, pemBlocks } from '../../../base/x509/pem.ts';
import { type Context, type Route, route } from '../../../model/logical/context.ts';
import type { Response } from '../../../model/logical/request.ts';
import { internalError, userError } from './failure.ts';
import { getVersions, type Key, type KeyVersion, putVersion, requireKey } from './key.ts';
import { keyOperation, type Work } from './key-operation.ts';
import { KEY_TYPES } from './key-type.ts';

export const certificateRoutes: readonly Route[] = [
  route(transitKeyCsr, { update: keyOperation(requestCertificate) }),
  route(transitKeySetCertificate, { update: setCertificate }),
];

/** Returns the key version that a certificate is for. */
async function certifiedKey(
  view: Context['view'],
  name: string,
  requested: number | undefined,
): Promise<{ readonly key: Key; readonly number: number; readonly version: KeyVersion | undefined }> {
  const key = await requireKey(view, name, `key with provided name '${name}' not found`);
  if (!KEY_TYPES[key.type].signs) throw userError(`key type '${key.type}' does not support signing`);
  if (key.derived) throw userError('operation not supported for keys with derivation enabled');
  const number = requested ?? key.latestVersion;
  const isUsable = number >= key.minDecryptionVersion;
  return {
    key,
    number,
    version: isUsable ? (await getVersions(view, name, [number])).get(number) : undefined,
  };
}

async function requestCertificate({ view, fields }: Context<typeof transitKeyCsr>): Promise<Work> {
  const { key, version } = await certifiedKey(view, fields.name, fields.version);
  const template = templateOf(fields.csr ?? '');
  if (version === undefined) throw userError('could not create the csr: no such key version');
  if (version.privateKey === undefined) {
    throw userError('could not create the csr: private key not imported for key version selected');
  }
  return { isLong: true, respond: (env) => signRequest(env, key, version, template) };
}

async function signRequest(env: Env, key: Key, version: KeyVersion, template: Template): Promise<Response> {
  const { scheme, algorithm } = SIGNATURES[key.type] as Signature;
  const publicKey = fromBase64(version.publicKey ?? '') as Bytes;
  const request = element(SEQUENCE, VERSION, template.subject, publicKey, template.attributes);
  const privateKey = fromBase64(version.privateKey ?? '') as Bytes;
  const signature = await env.crypto.keys.sign(privateKey, scheme, request);
  const signed = element(SEQUENCE, request, algorithm, element(BIT_STRING, Uint8Array.of(0), signature));
  return { data: { name: key.name, type: key.type, csr: pem('CERTIFICATE REQUEST', toBase64(signed)) } };
}

const VERSION: Bytes = element(INTEGER, Uint8Array.of(0));

type Signature = { readonly scheme: SignatureScheme; readonly algorithm: Bytes };

/** How a key of each type signs certificate requests, with the AlgorithmIdentifier of RFC 4055, 5758 or 8410. */
const SIGNATURES: { readonly [type: string]: Signature } = {
  ...Object.fromEntries(
    ['rsa-2048', 'rsa-3072', 'rsa-4096'].map((type) => [
      type,
      {
        scheme: { kind: 'rsa-pkcs1v15', hash: 'sha2-256' },
        algorithm: fromBase64('MA0GCSqGSIb3DQEBCwUA') as Bytes,
      },
    ]),
  ),
  'ecdsa-p256': ecdsa('sha2-256', 'MAoGCCqGSM49BAMC'),
  'ecdsa-p384': ecdsa('sha2-384', 'MAoGCCqGSM49BAMD'),
  'ecdsa-p521': ecdsa('sha2-512', 'MAoGCCqGSM49BAME'),
  ed25519: { scheme: { kind: 'ed25519' }, algorithm: fromBase64('MAUGAytlcA') as Bytes },
};

function ecdsa(hash: 'sha2-256' | 'sha2-384' | 'sha2-512', algorithm: string): Signature {
  return { scheme: { kind: 'ecdsa', hash, form: 'asn1' }, algorithm: fromBase64(algorithm) as Bytes };
}

type Template = { readonly subject: Bytes; readonly attributes: Bytes };

/** Returns the subject and attributes of a template CSR verbatim, or empty ones without a template. */
function templateOf(text: string): Template {
  if (text === '') return { subject: element(SEQUENCE), attributes: element(CONTEXT_0) };
  const [block, more] = pemBlocks(text).filter(({ label }) => label.endsWith('REQUEST'));
  if (more !== undefined) throw userError('could not decode PEM CSR: the text contains more than one');
  const der = block === undefined ? undefined : fromBase64(block.base64);
  if (der === undefined) throw userError('could not decode PEM CSR');
  const request = readElement(readElement(der, SEQUENCE)?.content ?? EMPTY, SEQUENCE);
  const version = request && readElement(request.content, INTEGER);
  const subject = version && readElement(version.after, SEQUENCE);
  const publicKey = subject && readElement(subject.after, SEQUENCE);
  if (subject === undefined || publicKey === undefined) {
    throw userError('could not decode PEM CSR: it is not a certificate request');
  }
  const attributes = readElement(publicKey.after, CONTEXT_0)?.whole ?? element(CONTEXT_0);
  return { subject: subject.whole, attributes };
}

async function setCertificate(call: Context<typeof transitKeySetCertificate>): Promise<Response> {
  const { env, view, fields } = call;
  const { key, number, version } = await certifiedKey(view, fields.name, fields.version);
  const text = fields.certificate_chain ?? '';
  const blocks = pemBlocks(text);
  if (hasDamagedBlock(text) || (text.trim() !== '' && blocks.length === 0)) {
    throw userError('could not decode a PEM block in the certificate chain');
  }
  const found = blocks.filter(({ label }) => label === 'CERTIFICATE' || label === 'X509 CERTIFICATE');
  if (found.length === 0) {
    throw userError('provided certificate chain did not contain any valid PEM encoded certificate');
  }
  const chain = found.map(({ base64 }) => {
    const certificate = env.crypto.keys.readCertificate(fromBase64(base64) ?? EMPTY);
    if (certificate === undefined) throw userError('could not parse a certificate in the certificate chain');
    return certificate;
  });
  const failed = (why: string) => userError(`failed to persist certificate chain: ${why}`);
  const [leaf, ...issuers] = chain;
  if (leaf?.isAuthority) throw failed('certificate in the first element is not a valid leaf certificate');
  if (issuers.some(({ isAuthority }) => !isAuthority)) {
    throw failed('certificate in the last element is not a valid CA certificate');
  }
  if (version === undefined) throw failed('no such key version');
  checkMatch(key, version, leaf?.publicKey);
  putVersion(view, key.name, number, { ...version, certificates: found.map(({ base64 }) => base64) });
  return { data: { name: key.name, type: key.type, certificate_chain: fields.certificate_chain } };
}

function checkMatch(key: Key, version: KeyVersion, certified: KeyPair | undefined): void {
  const own = fromBase64(version.publicKey ?? '') as Bytes;
  if (certified !== undefined && equalConstantTime(certified.publicKey, own)) return;
  const isOfKind = certified !== undefined && key.type.startsWith(certified.kind.slice(0, 3));
  const why = isOfKind
    ? 'leaf certificate public key does not match the selected key version'
    : `provided leaf certificate public key algorithm does not match the transit key type '${key.type}'`;
  throw internalError(`failed to persist certificate chain: ${why}`);
}
