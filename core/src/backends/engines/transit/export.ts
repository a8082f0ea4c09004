/** <mount>/export and byok-export: keys in plain form, or wrapped for another server. The path may name a version. */
import {
  transitByokExport,
  transitByokExportVersion,
  transitExport,
  transitExportVersion,
} from '@holdfast/api/endpoints/transit-keys';
import { type Bytes, fromBase64, toBase64 } from '../../../base/bytes.ts';
import type { Env } from '../../../base/env.ts';
import type { PemForm } from '../../../base/keys.ts';
import { certificateChain } from '../../../base/x509/pem.ts';
import { type Context, type Route, route } from '../../../model/logical/context.ts';
import type { Response } from '../../../model/logical/request.ts';
import { internalError, userError } from './failure.ts';
import { ed25519Point } from './generate-version.ts';
import {
  getVersions,
  type Key,
  type KeyVersion,
  shownVersions,
  usableKey,
  usableVersions,
  type Versions,
} from './key.ts';
import { KEY_TYPES } from './key-type.ts';
import { oaepHash, wrapKey } from './wrapping-key.ts';

type Call = Context<typeof transitExport> | Context<typeof transitExportVersion>;

const PARTS = ['encryption-key', 'signing-key', 'hmac-key', 'public-key', 'certificate-chain'] as const;
type Part = (typeof PARTS)[number];

const FORMATS = ['', 'raw', 'der', 'pem'] as const;
type Format = (typeof FORMATS)[number];

async function exportKey({ env, view, fields }: Call): Promise<Response> {
  const part = PARTS.find((known) => known === fields.type);
  if (part === undefined) throw userError(`invalid export type: ${fields.type}`);
  const format = FORMATS.find((known) => known === fields.format);
  if (format === undefined) throw userError(`invalid format: ${fields.format}`);
  const key = await usableKey(view, fields.name);
  if (key === undefined) return {};
  const isPublic = part === 'public-key' || part === 'certificate-chain';
  if (!key.exportable && !isPublic) throw userError('private key material is not exportable');
  checkPart(key, part);
  const versions = await requestedVersions(view, key, 'version' in fields ? fields.version : undefined);
  const keys = await shownVersions(env, versions, (version) => exported(env, key, version, part, format));
  return { data: { name: key.name, type: key.type, keys } };
}

function checkPart(key: Key, part: Part): void {
  const { encrypts, signs } = KEY_TYPES[key.type];
  if (part === 'encryption-key' && !encrypts) throw userError('encryption not supported for the key');
  if (part === 'signing-key' && !signs) throw userError('signing not supported for the key');
  if (part === 'certificate-chain' && !signs) {
    throw userError('certificate chain not supported for keys that do not support signing');
  }
}

/** Returns the version that a path names ("3", "v3" or "latest"), or all usable ones. */
export async function requestedVersions(
  view: Context['view'],
  key: Key,
  named: string | undefined,
): Promise<Versions> {
  if (named === undefined) return usableVersions(view, key);
  const digits = named.replace(/^v/, '');
  if (named !== 'latest' && !/^[+-]?\d{1,15}$/.test(digits)) throw userError('invalid key version');
  const number = named === 'latest' ? key.latestVersion : Number(digits);
  if (number < key.minDecryptionVersion) {
    throw userError('version for export is below minimum decryption version');
  }
  const versions = await getVersions(view, key.name, [number]);
  if (versions.size === 0) throw userError('version does not exist or cannot be found');
  return versions;
}

function exported(env: Env, key: Key, version: KeyVersion, part: Part, format: Format): string {
  const { asymmetric } = KEY_TYPES[key.type];
  if (part === 'certificate-chain') {
    if (version.certificates !== undefined) return certificateChain(version.certificates);
    throw internalError('selected key version does not have a certificate chain imported');
  }
  if (part === 'hmac-key' || (part === 'encryption-key' && asymmetric === undefined)) {
    if (format === 'der' || format === 'pem') {
      throw internalError('unknown format for HMAC key; supported values are `` or `raw`');
    }
    return part === 'hmac-key' ? version.hmacKey : (version.secret ?? '');
  }
  if (asymmetric === undefined) throw internalError(`unknown key type ${key.type} for export type ${part}`);
  return part === 'public-key' ? publicKey(env, key, version, format) : privateKey(env, key, version, format);
}

function familyOf({ type }: Key): 'rsa' | 'ec' | 'ed25519' {
  return type === 'ed25519' ? type : type.startsWith('rsa-') ? 'rsa' : 'ec';
}

function publicKey(env: Env, key: Key, { publicKey: der = '' }: KeyVersion, format: Format): string {
  const family = familyOf(key);
  if (family === 'ed25519' && (format === '' || format === 'raw')) {
    return toBase64(ed25519Point(fromBase64(der) as Bytes));
  }
  return inForm(env, family, der, format, 'spki');
}

function privateKey(env: Env, key: Key, version: KeyVersion, format: Format): string {
  const family = familyOf(key);
  if (version.privateKey === undefined) return '';
  if (family === 'ed25519') {
    if (format === '' || format === 'raw') return version.secret ?? '';
    return inForm(env, family, version.privateKey, format, 'pkcs8');
  }
  const usual = family === 'rsa' ? 'pkcs1' : 'sec1';
  return inForm(env, family, version.privateKey, format, format === '' ? usual : 'pkcs8');
}

function inForm(
  env: Env,
  family: 'rsa' | 'ec' | 'ed25519',
  der: string,
  format: Format,
  form: PemForm,
): string {
  if (format === 'raw') {
    throw internalError(
      `unknown key format for ${family} key; supported values are \`\`, \`der\`, or \`pem\``,
    );
  }
  if (format === 'der') return der;
  const text = env.crypto.keys.toPem(fromBase64(der) as Bytes, form);
  // Vault keeps the trailing newline only for RSA.
  return family === 'rsa' ? text : text.trimEnd();
}

// <mount>/byok-export/{destination}/{source}: exports keys, wrapped for import into another mount.

type ByokCall = Context<typeof transitByokExport> | Context<typeof transitByokExportVersion>;

async function byokExport({ env, view, fields }: ByokCall): Promise<Response> {
  const destination = await usableKey(view, fields.destination);
  if (destination === undefined) throw internalError('no such destination key to export to');
  const source = await usableKey(view, fields.source);
  if (source === undefined) throw internalError('no such source key for export');
  if (!source.exportable) throw userError('key is not exportable');
  const hash = oaepHash(fields.hash);
  if (!destination.type.startsWith('rsa-')) {
    throw internalError('unsupported key type in use; must be a rsa key');
  }
  const { latestVersion } = destination;
  const wrapping = (await getVersions(view, destination.name, [latestVersion])).get(latestVersion);
  const publicKey = fromBase64(wrapping?.publicKey ?? '') as Bytes;
  const keys: Record<string, string> = {};
  const versions = await requestedVersions(view, source, 'version' in fields ? fields.version : undefined);
  for (const [number, { privateKey, secret }] of versions) {
    const material = fromBase64(privateKey ?? secret ?? '') as Bytes;
    if (material.length === 0) throw internalError(`version ${number} has no private key`);
    keys[number] = await wrapKey(env, publicKey, material, hash);
  }
  return { data: { name: source.name, type: source.type, keys } };
}

export const exportRoutes: readonly Route[] = [
  route(transitExport, { read: exportKey }),
  route(transitExportVersion, { read: exportKey }),
  route(transitByokExport, { read: byokExport }),
  route(transitByokExportVersion, { read: byokExport }),
];
