/**
 * Adds and removes issuers and keys in the catalog, the storage entry that lists them all. A mount holds each certificate and
 * each key once.
 */

import { ISSUER_SETTINGS } from '@holdfast/api/endpoints/pki-issuers';
import { concat, equalConstantTime, toHex } from '../../../base/bytes.ts';
import type { Env } from '../../../base/env.ts';
import { uuid } from '../../../base/ids.ts';
import type { KeyPair } from '../../../base/keys.ts';
import { paceOf } from '../../../base/pace.ts';
import type { Certificate } from '../../../base/x509/certificate.ts';
import { keyIdOf, type PublicKeyInfo, publicKeyInfoOf } from '../../../base/x509/key-info.ts';
import { isSignedByAllowingSha1 } from '../../../base/x509/signature.ts';
import { defaultsOf } from '../../../model/logical/field-table.ts';
import {
  type Catalog,
  changeCatalog,
  getCatalog,
  ISSUER_USAGES,
  type Issuer,
  isHeld,
  issuerCertificate,
  keyOfIssuer,
  type ListedKey,
  type NamedKey,
  type PkiStorage,
  shortHash,
} from './catalog.ts';
import { serialHex, withColons } from './encoding.ts';
import { checkCount } from './settings.ts';

export type Added<T> = { readonly entry: T; readonly isNew: boolean };

/**
 * Stores a key pair, unless the mount has it already. If the catalog lists the key without its private half, the pair takes over
 * that ID and name.
 */
export async function addKey(
  storage: PkiStorage,
  pair: KeyPair,
  name = '',
  id = uuid(storage.env.entropy),
): Promise<Added<NamedKey>> {
  const { view, env } = storage;
  const catalog = await getCatalog(view);
  const keyHash = shortHash(env, pair.publicKey);
  const known = catalog.keys.filter(isHeld).find((key) => key.keyHash === keyHash);
  if (known !== undefined) return { entry: known, isNew: false };
  const subjectKeyId = subjectKeyIdOf(env, pair);
  const awaited = catalog.keys.find(
    (key) => !isHeld(key) && (key.id === id || key.subjectKeyId === subjectKeyId),
  );
  // Callers have generated the pair, or parsed it with keyPairIn.
  const entry = {
    ...(publicKeyInfoOf(pair.publicKey) as PublicKeyInfo),
    id: awaited?.id ?? id,
    name: name || (awaited?.name ?? ''),
    keyHash,
  };
  view.put(`key/${entry.id}`, concat(pair.publicKey, pair.privateKey));
  await changeCatalog(storage, {
    keys: withKey(catalog, entry),
    defaultKey: catalog.defaultKey || entry.id,
    defaultIssuer:
      catalog.defaultIssuer || (catalog.issuers.find((issuer) => issuer.keyHash === keyHash)?.id ?? ''),
  });
  return { entry, isNew: true };
}

/** The keys of the catalog, with a new or a changed one. */
export function withKey({ keys }: Catalog, key: ListedKey): readonly ListedKey[] {
  return checkCount('the list of keys', [...keys.filter(({ id }) => id !== key.id), key]);
}

export function subjectKeyIdOf(env: Env, { publicKey }: KeyPair): string {
  return withColons(toHex(keyIdOf(env, publicKey)));
}

/** Stores a CA certificate as an issuer, unless the mount has it already, and links it to its parents and children. */
export async function addIssuer(
  storage: PkiStorage,
  certificate: Certificate,
  name = '',
  algorithm = '',
  id = uuid(storage.env.entropy),
): Promise<Added<Issuer>> {
  const { view, env } = storage;
  const catalog = await getCatalog(view);
  const parents = (await isChild(env, certificate, certificate)) ? [id] : [];
  const others: Issuer[] = [];
  const pace = paceOf(env);
  for (const other of catalog.issuers) {
    const theirs = await issuerCertificate(view, other);
    if (equalConstantTime(theirs.der, certificate.der)) return { entry: other, isNew: false };
    if (await isChild(env, certificate, theirs)) parents.push(other.id);
    others.push(
      (await isChild(env, theirs, certificate)) ? { ...other, parents: [...other.parents, id] } : other,
    );
    await pace();
  }
  const entry: Issuer = {
    id,
    name,
    parents,
    serial: serialHex(certificate.serial),
    subjectHash: shortHash(env, certificate.subject),
    keyHash: shortHash(env, certificate.publicKey),
    settings: {
      ...defaultsOf(ISSUER_SETTINGS),
      usage: possibleUsages(certificate),
      revocation_signature_algorithm: algorithm,
    },
  };
  view.put(`issuer/${id}`, certificate.der);
  await changeCatalog(storage, {
    issuers: checkCount('the list of issuers', [...others, entry]),
    defaultIssuer: catalog.defaultIssuer || (keyOfIssuer(catalog, entry) ? id : ''),
  });
  return { entry, isNew: true };
}

/** Returns the issuer usages that the certificate permits. */
export function possibleUsages({ signsLists }: Certificate): readonly string[] {
  return ISSUER_USAGES.filter((usage) => signsLists || usage !== 'crl-signing');
}

async function isChild(env: Env, child: Certificate, parent: Certificate): Promise<boolean> {
  const isNamed = equalConstantTime(child.issuer, parent.subject);
  return isNamed && (await isSignedByAllowingSha1(env, child, parent.publicKey));
}

export async function replaceIssuer(storage: PkiStorage, issuer: Issuer): Promise<Catalog> {
  const { issuers } = await getCatalog(storage.view);
  return changeCatalog(storage, {
    issuers: issuers.map((other) => (other.id === issuer.id ? issuer : other)),
  });
}

/** Removes issuers. Their revocations and CRL numbers are kept, in case they are imported again. */
export async function removeIssuers(storage: PkiStorage, removed: readonly Issuer[]): Promise<void> {
  const { issuers, defaultIssuer } = await getCatalog(storage.view);
  const ids = new Set(removed.map(({ id }) => id));
  const stays = (id: string) => !ids.has(id);
  for (const id of ids) storage.view.delete(`issuer/${id}`);
  await changeCatalog(storage, {
    issuers: issuers
      .filter(({ id }) => stays(id))
      .map((issuer) => ({
        ...issuer,
        parents: issuer.parents.filter(stays),
        settings: { ...issuer.settings, manual_chain: issuer.settings.manual_chain.filter(stays) },
      })),
    defaultIssuer: stays(defaultIssuer) ? defaultIssuer : '',
  });
}

export async function removeKeys(storage: PkiStorage, removed: readonly ListedKey[]): Promise<void> {
  const { keys, defaultKey } = await getCatalog(storage.view);
  const ids = new Set(removed.map(({ id }) => id));
  for (const id of ids) storage.view.delete(`key/${id}`);
  await changeCatalog(storage, {
    keys: keys.filter(({ id }) => !ids.has(id)),
    defaultKey: ids.has(defaultKey) ? '' : defaultKey,
  });
}
