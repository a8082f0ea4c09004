/**
 * The catalog: one storage entry that lists all issuers and keys of a PKI mount, so that resolving a reference costs one cached
 * read. Certificates and private keys never change, and have entries of their own.
 */

import type { ISSUER_SETTINGS } from '@holdfast/api/endpoints/pki-issuers';
import type { Migrated } from '../../../base/as-migrated.ts';
import { type Bytes, EMPTY, toHex } from '../../../base/bytes.ts';
import type { Env } from '../../../base/env.ts';
import { isIdentifier } from '../../../base/identifier.ts';
import { lowerUuid } from '../../../base/ids.ts';
import type { KeyPair, Sign } from '../../../base/keys.ts';
import { badRequest, errorList, Refusal } from '../../../base/refusal.ts';
import { type Certificate, readCertificate } from '../../../base/x509/certificate.ts';
import type { PublicKeyInfo } from '../../../base/x509/key-info.ts';
import { partsOf } from '../../../base/x509/values.ts';
import type { Context } from '../../../model/logical/context.ts';
import { isNewNameTooLong } from '../../../model/logical/new-name.ts';
import type { Page } from '../../../model/logical/page.ts';
import type { Json, Response } from '../../../model/logical/request.ts';
import { getFrozenJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { NAME_LENGTH_MAX, type Settings } from './settings.ts';

export type Issuer = Migrated & {
  readonly id: string;
  readonly name: string;
  readonly serial: string;
  /** Issuers with the same subject hash and key hash are one CA, with one CRL. */
  readonly subjectHash: string;
  readonly keyHash: string;
  /** Ids of the issuers whose key signed this one; a root is among its own. */
  readonly parents: readonly string[];
  readonly settings: Omit<Settings<typeof ISSUER_SETTINGS>, 'issuer_name'>;
  readonly revocationTime?: number;
};

export type NamedKey = PublicKeyInfo & {
  readonly id: string;
  readonly name: string;
  readonly keyHash: string;
};

/** A key that was imported without its private half. When that arrives, it takes over the ID and name. */
export type AwaitedKey = Pick<NamedKey, 'id' | 'name' | 'type'> & { readonly subjectKeyId: string };

export type ListedKey = NamedKey | AwaitedKey;

export type Catalog = {
  readonly issuers: readonly Issuer[];
  readonly keys: readonly ListedKey[];
  /** Ids, or ''. */
  readonly defaultIssuer: string;
  readonly defaultKey: string;
  readonly followsLatest: boolean;
  readonly changeTime: number;
};

/** The storage of a mount, in a request or in a job. */
export type PkiStorage = Pick<Context, 'view' | 'env'>;
export type PkiReadStorage = Pick<Context, 'env'> & { readonly view: ReadTx };

export const ISSUER_USAGES = ['crl-signing', 'issuing-certificates', 'ocsp-signing', 'read-only'] as const;

export const KEY_AWAITED =
  'the import left the private key on the source server; write your copy to keys/import, or import with -source-raw';

export const CATALOG = 'catalog';
const NOTHING: Catalog = {
  issuers: [],
  keys: [],
  defaultIssuer: '',
  defaultKey: '',
  followsLatest: false,
  changeTime: 0,
};

export async function getCatalog(view: ReadTx): Promise<Catalog> {
  return (await getFrozenJson<Catalog>(view, CATALOG)) ?? NOTHING;
}

export async function changeCatalog({ view, env }: PkiStorage, change: Partial<Catalog>): Promise<Catalog> {
  const catalog = { ...(await getCatalog(view)), ...change, changeTime: env.clock.now() };
  putJson(view, CATALOG, catalog);
  return catalog;
}

function isDefault(reference: string): boolean {
  return reference.toLowerCase() === 'default';
}

function findByReference<T extends Issuer | ListedKey>(
  all: readonly T[],
  defaultId: string,
  reference: string,
): T | undefined {
  const wanted = isDefault(reference) ? defaultId : lowerUuid(reference);
  return wanted === ''
    ? undefined
    : (all.find(({ id }) => id === wanted) ?? all.find(({ name }) => name === reference));
}

export function findIssuer(catalog: Catalog, reference = 'default'): Issuer | undefined {
  return findByReference(catalog.issuers, catalog.defaultIssuer, reference);
}

export function findKey(catalog: Catalog, reference = 'default'): ListedKey | undefined {
  return findByReference(catalog.keys, catalog.defaultKey, reference);
}

/**
 * Throws for a missing issuer or key. Without a `before` prefix it is Vault's 500, by which Terraform recognizes a deleted
 * issuer.
 */
function missing(kind: string, reference: string, before: string | undefined): never {
  const why = isDefault(reference)
    ? `no default ${kind} currently configured`
    : `unable to find PKI ${kind} for reference: ${reference}`;
  throw before === undefined ? new Refusal(500, errorList([why])) : badRequest(before + why);
}

export function requireIssuer(catalog: Catalog, reference = 'default', before?: string): Issuer {
  return findIssuer(catalog, reference) ?? missing('issuer', reference, before);
}

export function requireKey(catalog: Catalog, reference = 'default', before?: string): ListedKey {
  return findKey(catalog, reference) ?? missing('key', reference, before);
}

/** Whether the mount has the key's private half. */
export function isHeld(key: ListedKey): key is NamedKey {
  return 'keyHash' in key;
}

export function keyOfIssuer({ keys }: Catalog, issuer: Issuer): NamedKey | undefined {
  return keys.find((key): key is NamedKey => isHeld(key) && key.keyHash === issuer.keyHash);
}

/** Returns the identifier of an issuer's CA, which issuers with the same subject and key share. */
export function authorityOf({ subjectHash, keyHash }: Issuer): string {
  return `${subjectHash}-${keyHash}`;
}

export function isRoot({ id, parents }: Issuer): boolean {
  return parents.includes(id);
}

/** Returns the hash of a subject or public key by which the catalog compares issuers and keys. */
export function shortHash({ crypto }: Env, der: Bytes): string {
  return toHex(crypto.sha256(der).subarray(0, 16));
}

/** Validates the name of an issuer or a key, and returns it. */
export function checkAvailableName(
  catalog: Catalog,
  kind: 'issuer' | 'key',
  name = '',
  ownId = '',
  call: Pick<Context, 'isConversion'> = {},
): string {
  if (name === '') return name;
  if (isDefault(name)) throw badRequest(`reserved keyword 'default' can not be used as ${kind} name`);
  const holder = (kind === 'key' ? findKey : findIssuer)(catalog, name);
  if (!isIdentifier(name) || isNewNameTooLong(call, name, holder, NAME_LENGTH_MAX))
    throw badRequest(`${kind} name contained invalid characters`);
  if (holder !== undefined && holder.id !== ownId) throw badRequest(`${kind} name already in use`);
  return name;
}

/** Throws for an entry that the catalog named, and that another request must have deleted since. */
function throwIssuersChanged(): never {
  throw new Refusal(503, 'the issuers of this mount have just changed; try again');
}

export async function issuerCertificate(view: ReadTx, { id }: Issuer): Promise<Certificate> {
  return (await view.parsed(`issuer/${id}`, parseIssuer)) ?? throwIssuersChanged();
}

const parseIssuer = Object.assign((bytes: Bytes) => readCertificate(bytes), { keysIn: () => 1 });

function parseKey(bytes: Bytes): KeyPair {
  const [publicKey = EMPTY, privateKey = EMPTY] = partsOf(bytes).map(({ whole }) => whole);
  return { publicKey, privateKey };
}

const parsePair = Object.assign(parseKey, { keysIn: () => 2 });

/** Loads the key pair. */
export async function pairOf(view: ReadTx, { id }: NamedKey): Promise<KeyPair> {
  return (await view.parsed(`key/${id}`, parsePair)) ?? throwIssuersChanged();
}

/** Returns a function that signs with the key. */
export async function signOf({ view, env }: PkiReadStorage, key: NamedKey): Promise<Sign> {
  const { privateKey } = await pairOf(view, key);
  return (scheme, message) => env.crypto.keys.sign(privateKey, scheme, message);
}

/** Returns the issuer and then its parents, nearest first. Cross-signed issuers form cycles, so each appears once. */
export function chainOf(catalog: Catalog, issuer: Issuer): readonly Issuer[] {
  const byId = new Map(catalog.issuers.map((one) => [one.id, one]));
  const found = (ids: readonly string[]) =>
    ids.flatMap((id) => byId.get(id) ?? findIssuer(catalog, id) ?? []);
  if (issuer.settings.manual_chain.length > 0) return found(issuer.settings.manual_chain);
  const chain = new Map([[issuer.id, issuer]]);
  for (const { parents } of chain.values()) for (const parent of found(parents)) chain.set(parent.id, parent);
  return [...chain.values()];
}

/** Every certificate that an issuer signs is returned with its chain. This holds a thousand usual certificates. */
const CHAIN_BYTES_MAX = 2 * 1024 * 1024;

/** Loads the certificates of a chain, in DER. Throws Refusal 400 if they are too large together. */
export async function chainDers(view: ReadTx, chain: readonly Issuer[]): Promise<readonly Bytes[]> {
  const ders: Bytes[] = [];
  let bytes = 0;
  for (const issuer of chain) {
    const { der } = await issuerCertificate(view, issuer);
    bytes += der.length;
    if (bytes > CHAIN_BYTES_MAX)
      throw badRequest(
        `the chain of the issuer is larger than ${CHAIN_BYTES_MAX} bytes: set a shorter manual_chain`,
      );
    ders.push(der);
  }
  return ders;
}

/** Builds the response to a LIST of issuers or keys. */
export function listById<T extends Issuer | ListedKey>(
  all: readonly T[],
  page: Page,
  info: (one: T) => Json,
): Response {
  const listed = all
    .filter(({ id }) => id > (page.after ?? ''))
    .sort((a, b) => (a.id < b.id ? -1 : 1))
    .slice(0, page.limit);
  return {
    data: {
      keys: listed.map(({ id }) => id),
      key_info: Object.fromEntries(listed.map((one) => [one.id, info(one)])),
    },
  };
}
