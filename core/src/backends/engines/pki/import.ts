/** config/ca, issuers/import and intermediate/set-signed. A bundle is imported whole or not at all. */

import { pkiImportIssuers } from '@holdfast/api/endpoints/pki-issuers';
import { EMPTY } from '../../../base/bytes.ts';
import type { Env } from '../../../base/env.ts';
import type { KeyPair } from '../../../base/keys.ts';
import { badRequest, Fault, Refusal } from '../../../base/refusal.ts';
import { type Certificate, readCertificate } from '../../../base/x509/certificate.ts';
import { publicKeyInfoOf } from '../../../base/x509/key-info.ts';
import { algorithmFor } from '../../../base/x509/signature.ts';
import { type Route, routes } from '../../../model/logical/context.ts';
import type { Response } from '../../../model/logical/request.ts';
import {
  changeCatalog,
  getCatalog,
  type Issuer,
  keyOfIssuer,
  type NamedKey,
  type PkiStorage,
} from './catalog.ts';
import { type Added, addIssuer, addKey } from './catalog-changes.ts';
import { missingListWarnings } from './crl-store.ts';
import { type Block, blocksIn, keyPairIn } from './encoding.ts';
import { type Call, warningsOf } from './settings.ts';
import { hasUrls, NO_URLS, urlConfig } from './urls.ts';

export const importRoutes: readonly Route[] = routes(pkiImportIssuers, (path) => ({
  update: (call) => importBundle(call, path === 'config/ca' || path.endsWith('bundle')),
}));

/** Twice the size of the bundle of all public CAs. */
const BUNDLE_LENGTH_MAX: number = 512 * 1024;
const PEM_LENGTH_MIN = 75;

export function importedBlocks(bundle: string): readonly Block[] {
  if (bundle.length < PEM_LENGTH_MIN)
    throw badRequest(
      'provided data for import was too short; perhaps a path was passed to the API rather than the contents of a PEM file',
    );
  const blocks = blocksIn(bundle, BUNDLE_LENGTH_MAX);
  if (blocks.length === 0) throw badRequest('provided PEM block contained no data');
  return blocks.filter(({ label }) => !label.endsWith('CRL'));
}

/** Parses and verifies a key pair. A key file may name any public key, and only a signature proves that the halves match. */
export async function importedPair(env: Env, block: Block, at: number): Promise<KeyPair> {
  const pair = keyPairIn(env, block);
  const facts = pair && publicKeyInfoOf(pair.publicKey);
  if (!pair || !facts)
    throw badRequest(
      `Error parsing key ${at}: the block ${block.label} is no private key of RSA, ECDSA or Ed25519`,
    );
  const { keys } = env.crypto;
  const { scheme } = algorithmFor(facts);
  const message = env.entropy.bytes(32);
  const signature = await keys.sign(pair.privateKey, scheme, message).catch((failure: unknown) => {
    if (failure instanceof Refusal || failure instanceof Fault) throw failure;
    // OpenSSL throws for numbers that do not form a key.
    return EMPTY;
  });
  if (await keys.verify(pair.publicKey, scheme, message, signature)) return pair;
  throw badRequest(`Error parsing key ${at}: its private half does not match its public half`);
}

function importedCertificate(env: Env, { der }: Block, at: number): Certificate {
  const certificate = env.crypto.keys.readCertificate(der) && readCertificate(der);
  if (certificate?.isAuthority) return certificate;
  throw badRequest(
    `Error parsing issuer ${at}: ${certificate ? 'Refusing to import non-CA certificate' : 'malformed certificate'}`,
  );
}

async function importBundle(call: Call<typeof pkiImportIssuers>, takesKeys: boolean): Promise<Response> {
  const { env, view, fields } = call;
  if (!fields.pem_bundle === !fields.certificate)
    throw badRequest(
      `'pem_bundle' and 'certificate' parameters were ${fields.certificate ? 'both provided' : 'empty'}`,
    );
  const blocks = importedBlocks(fields.pem_bundle || fields.certificate || '');
  const { certificates = [], others = [] } = Object.groupBy(blocks, ({ label }) =>
    label.endsWith('CERTIFICATE') ? 'certificates' : 'others',
  );
  if (others.some(({ label }) => label.endsWith('REQUEST')))
    throw badRequest(
      'the PEM text contains a certificate request; have it signed, and import the certificate',
    );
  if (others.length > 0 && (!takesKeys || fields.certificate))
    throw badRequest(
      'private keys found in the PEM bundle but not allowed by the path; use /issuers/import/bundle',
    );
  const keys: Added<NamedKey>[] = [];
  const issuers: Added<Issuer>[] = [];
  for (const [at, block] of others.entries())
    keys.push(await addKey(call, await importedPair(env, block, at)));
  for (const [at, block] of certificates.entries())
    issuers.push(await addIssuer(call, importedCertificate(env, block, at)));
  const catalog = await getCatalog(view);
  const signing = issuers
    .filter(({ entry, isNew }) => isNew && keyOfIssuer(catalog, entry))
    .map(({ entry }) => entry.id);
  return {
    data: {
      mapping: Object.fromEntries(
        issuers.map(({ entry }) => [entry.id, keyOfIssuer(catalog, entry)?.id ?? '']),
      ),
      imported_keys: idsOf(keys, true),
      imported_issuers: idsOf(issuers, true),
      existing_keys: idsOf(keys, false),
      existing_issuers: idsOf(issuers, false),
    },
    warnings: warningsOf(
      await followLatest(call, signing),
      ...missingListWarnings(
        catalog,
        issuers.map(({ entry }) => entry),
      ),
      /-----BEGIN [^-]*CRL-----/.test(fields.pem_bundle || fields.certificate || '') &&
        'The CRLs in the bundle were not imported: this mount does not list their revocations.',
      !hasUrls(await urlConfig.get(view)) && NO_URLS,
    ),
  };
}

function idsOf(added: readonly Added<Issuer | NamedKey>[], wanted: boolean): readonly string[] | null {
  const ids = added.filter(({ isNew }) => isNew === wanted).map(({ entry }) => entry.id);
  return ids.length === 0 ? null : ids;
}

/** Makes a new issuer the default, if the mount is configured to. Returns a warning if there are several candidates. */
export async function followLatest(storage: PkiStorage, ids: readonly string[]): Promise<string | false> {
  const { followsLatest, defaultIssuer } = await getCatalog(storage.view);
  const [latest] = ids;
  if (ids.length <= 1) {
    if (followsLatest && latest !== undefined) await changeCatalog(storage, { defaultIssuer: latest });
    return false;
  }
  if (ids.includes(defaultIssuer))
    return 'The imported bundle contained multiple certs matching keys, the default issuer that was selected should be verified and manually changed if incorrect.';
  return (
    followsLatest &&
    'Default issuer left unchanged: could not select new issuer automatically as multiple imported issuers had key material in Vault.'
  );
}
