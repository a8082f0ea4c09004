/** Client certificates as credentials, signed by a CA that the role holds. */

import { EMPTY, equalConstantTime, fromBase64, toBase64 } from '../../../base/bytes.ts';
import { EXTENDED_KEY_USAGES } from '../../../base/certificate-profile.ts';
import type { Env } from '../../../base/env.ts';
import type { KeyType } from '../../../base/keys.ts';
import { badRequest } from '../../../base/refusal.ts';
import { readCertificate } from '../../../base/x509/certificate.ts';
import { publicKeyInfoOf, traditionalKey } from '../../../base/x509/key-info.ts';
import { writeSubject } from '../../../base/x509/names.ts';
import { pem, pemBlocks } from '../../../base/x509/pem.ts';
import { newSerial, type Signer, signCertificate } from '../../../base/x509/sign.ts';
import { algorithmFor } from '../../../base/x509/signature.ts';
import type { ExternalContext } from '../../../model/logical/external-call.ts';
import type { Json } from '../../../model/logical/request.ts';
import { encoderOf } from '../certificate-encoder.ts';

export type CertificateConfig = {
  readonly ca_cert: string;
  readonly ca_private_key: string;
  readonly common_name_template: string;
  readonly key_type: 'rsa' | 'ec' | 'ed25519';
  readonly key_bits?: number;
  readonly signature_bits: number;
};

const KEY_TYPES: Readonly<Record<string, KeyType>> = {
  'rsa 2048': 'rsa-2048',
  'rsa 3072': 'rsa-3072',
  'rsa 4096': 'rsa-4096',
  'ec 256': 'ecdsa-p256',
  'ec 384': 'ecdsa-p384',
  'ec 521': 'ecdsa-p521',
};

/** Allows for a database whose clock is behind. */
const BACKDATED_MS = 30_000;

/** Validates the settings. Throws Refusal 400 unless certificates can be issued with them. */
export function certificateConfig(env: Env, given: Readonly<Record<string, string>>): CertificateConfig {
  const {
    ca_cert = '',
    ca_private_key = '',
    common_name_template = '',
    key_type,
    key_bits,
    signature_bits,
  } = given;
  if (key_type !== 'rsa' && key_type !== 'ec' && key_type !== 'ed25519') throw badRequest('invalid key_type');
  const texts = { common_name_template, ca_cert, ca_private_key };
  for (const [name, value] of Object.entries(texts)) {
    if (value === '') throw badRequest(`missing required ${name}`);
  }
  const config: CertificateConfig = {
    ...texts,
    key_type,
    ...(key_type !== 'ed25519' && { key_bits: bitsOf(key_bits, key_type === 'rsa' ? 2048 : 256) }),
    signature_bits: bitsOf(signature_bits, 256),
  };
  if (![256, 384, 512].includes(config.signature_bits)) throw badRequest('invalid signature_bits');
  keyTypeOf(config);
  signerOf(env, config);
  return config;
}

/** Issues a client certificate, and returns the response fields. */
export async function clientCertificate(
  external: ExternalContext,
  config: CertificateConfig,
  commonName: string,
  notAfter: number,
): Promise<Json> {
  const { env } = external;
  const pair = await env.crypto.keys.generatePair(keyTypeOf(config), external);
  const certificate = await signCertificate(encoderOf(external), signerOf(env, config), {
    serial: newSerial(env.entropy),
    subject: writeSubject({ commonName: [commonName] }),
    publicKey: pair.publicKey,
    notBefore: env.clock.now() - BACKDATED_MS,
    notAfter,
    profile: { keyUsages: ['digitalsignature'], extendedKeyUsages: [EXTENDED_KEY_USAGES.clientauth] },
  });
  const [label, key] = traditionalKey(pair.privateKey, config.key_type);
  return {
    client_certificate: pem('CERTIFICATE', toBase64(certificate)).trimEnd(),
    private_key: pem(label, toBase64(key)).trimEnd(),
    private_key_type: config.key_type,
  };
}

function bitsOf(text: string | undefined, usual: number): number {
  return Number(text ?? 0) === 0 ? usual : Number(text);
}

function keyTypeOf({ key_type, key_bits }: CertificateConfig): KeyType {
  const type = key_type === 'ed25519' ? key_type : KEY_TYPES[`${key_type} ${key_bits}`];
  if (type === undefined) throw badRequest('invalid key_bits');
  return type;
}

function signerOf({ crypto: { keys } }: Env, config: CertificateConfig): Signer {
  const key = keys.read(config.ca_private_key);
  const given = pemBlocks(config.ca_cert).flatMap(
    ({ base64 }) => readCertificate(fromBase64(base64) ?? EMPTY) ?? [],
  );
  const certificate =
    given.find(({ publicKey }) => key && equalConstantTime(publicKey, key.publicKey)) ?? given[0];
  const facts = key && publicKeyInfoOf(key.publicKey);
  if (certificate === undefined) throw badRequest('ca_cert is not a PEM certificate');
  if (!certificate.isAuthority) throw badRequest('the given certificate is not marked for CA use');
  if (key?.privateKey === undefined || facts === undefined)
    throw badRequest('ca_private_key is not an unencrypted PEM private key');
  if (!equalConstantTime(certificate.publicKey, key.publicKey))
    throw badRequest('ca_private_key is not the key of ca_cert');
  return {
    certificate,
    sign: keys.sign.bind(keys, key.privateKey),
    algorithm: algorithmFor(facts, config.signature_bits),
  };
}
