/**
 * The CAs of this machine, from the locations that Go uses, and those that come with Node.js. Reading them would take a quarter
 * of each start, so the first connection that names no CA of its own does it.
 */
import { readdirSync, readFileSync, readlinkSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { pem, pemBlocks, pkcs7Pem } from '@holdfast/api/pem';
import { decodeLeniently } from '@holdfast/api/text';
import type { Variables } from './proxy.ts';

/** The bundles of Debian, Red Hat, SUSE and Alpine. */
const BUNDLES = [
  '/etc/ssl/certs/ca-certificates.crt',
  '/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem',
  '/etc/pki/tls/certs/ca-bundle.crt',
  '/etc/pki/tls/cacert.pem',
  '/etc/ssl/ca-bundle.pem',
  '/etc/ssl/cert.pem',
];
const FOLDERS = '/etc/ssl/certs:/etc/pki/tls/certs';
/** Parsed in one turn of the event loop. */
const STEP_BYTES = 64 * 1024;

let known: Promise<readonly string[]> | undefined;

/** Returns the CAs as PEM, and caches them. After a failure the next call reads them again. */
export function systemCas(): Promise<readonly string[]> {
  known ??= readSystemCas(process.env).catch((error: unknown) => {
    known = undefined;
    throw error;
  });
  return known;
}

/** Reads the CAs without duplicates: a machine has most of them in four places. */
export async function readSystemCas(environment: Variables): Promise<readonly string[]> {
  const found = new Set<string>();
  let bytes = 0;
  for (const text of sources(environment)) {
    // Red Hat's bundle of "TRUSTED CERTIFICATE" blocks also lists CAs that are distrusted.
    for (const { label, base64 } of pemBlocks(text)) if (label === 'CERTIFICATE') found.add(base64);
    bytes += text.length;
    if (bytes < STEP_BYTES) continue;
    bytes = 0;
    await new Promise(setImmediate);
  }
  return [...found].map((base64) => pem('CERTIFICATE', base64));
}

/** The files of a CA path. As in Vault, subfolders count, but not links to folders. Throws when `path` cannot be read. */
export function filesBelow(path: string): readonly string[] {
  if (statSync(path).isFile()) return [path];
  return readdirSync(path, { withFileTypes: true }).flatMap((entry) => {
    const below = join(path, entry.name);
    if (entry.isDirectory()) return ifReadable(() => filesBelow(below)) ?? [];
    return ifReadable(() => statSync(below).isFile()) ? [below] : [];
  });
}

function* sources({ SSL_CERT_FILE, SSL_CERT_DIR, NODE_EXTRA_CA_CERTS }: Variables): Generator<string> {
  const { getCACertificates } = process.getBuiltinModule('node:tls');
  yield* getCACertificates('bundled');
  // The macOS keychain is not a file.
  if (process.platform !== 'linux') yield* getCACertificates('system');
  const files = new Set([
    ...(SSL_CERT_FILE ? [SSL_CERT_FILE] : BUNDLES),
    ...(NODE_EXTRA_CA_CERTS ? [NODE_EXTRA_CA_CERTS] : []),
    ...(SSL_CERT_DIR || FOLDERS).split(':').flatMap(filesIn),
  ]);
  // As in Go, a block that cannot be read does not cost the machine the other CAs of its file.
  for (const file of files) {
    const bytes = ifReadable(() => readFileSync(file));
    if (bytes) yield pkcs7Pem(bytes) ?? decodeLeniently(bytes);
  }
}

/** Lists a folder without OpenSSL's hashed names, which are links within the folder. */
function filesIn(folder: string): readonly string[] {
  return (ifReadable(() => readdirSync(folder, { withFileTypes: true })) ?? []).flatMap((entry) => {
    const path = join(folder, entry.name);
    const isFile =
      entry.isFile() || ifReadable(() => readlinkSync(path).includes('/') && statSync(path).isFile());
    return isFile ? [path] : [];
  });
}

/**
 * Returns undefined for an unreadable file. Running out of descriptors or memory is transient, so that is thrown: it must not
 * leave the process without a CA permanently.
 */
function ifReadable<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if (/\bE(?:[MN]FILE|NOMEM)\b/.test(String(error))) throw error;
    return undefined;
  }
}
