/** The entries that lead to the root key. They are stored in clear, and are useless without key shares or a key service. */
import { isObject } from '@holdfast/api/values';
import { type Bytes, fromBase64, toBase64 } from '../../base/bytes.ts';
import { Fault } from '../../base/refusal.ts';
import { SEALED_ROOT_KEY, WRAPPED_ROOT_KEY } from '../barrier/barrier.ts';
import { type EntryReader, readSealConfig, type SealConfig } from './seal-config.ts';

export type SealEntries = {
  readonly config: SealConfig;
  readonly sealedRootKey: Bytes;
  /** Undefined under a Shamir seal. */
  readonly wrappedRootKey: Bytes | undefined;
};

export type SealEntriesJson = {
  readonly config: SealConfig;
  readonly sealedRootKey: string;
  readonly wrappedRootKey?: string;
};

/** Reads the seal entries without the barrier. Undefined before init. */
export async function readSealEntries(ledger: EntryReader): Promise<SealEntries | undefined> {
  const config = await readSealConfig(ledger);
  if (config === undefined) return undefined;
  const sealedRootKey = await ledger.begin().get(SEALED_ROOT_KEY);
  if (sealedRootKey === undefined) throw new Fault('the sealed root key is missing');
  return { config, sealedRootKey, wrappedRootKey: await ledger.begin().get(WRAPPED_ROOT_KEY) };
}

/** Encodes the seal entries for a node that joins the cluster. */
export function sealEntriesJson({ config, sealedRootKey, wrappedRootKey }: SealEntries): SealEntriesJson {
  return {
    config,
    sealedRootKey: toBase64(sealedRootKey),
    ...(wrappedRootKey && { wrappedRootKey: toBase64(wrappedRootKey) }),
  };
}

/** Fault unless `json` has the shape that `sealEntriesJson` returns. */
export function parseSealEntries(json: unknown): SealEntries {
  if (!isObject(json) || !isSealConfig(json['config'])) throw malformed();
  const { config, sealedRootKey, wrappedRootKey } = json;
  return {
    config,
    sealedRootKey: bytesOf(sealedRootKey),
    wrappedRootKey: wrappedRootKey === undefined ? undefined : bytesOf(wrappedRootKey),
  };
}

function isSealConfig(config: unknown): config is SealConfig {
  if (!isObject(config)) return false;
  const { shares, threshold, nonce, fingerprints } = config;
  return (
    [shares, threshold].every((count) => Number.isInteger(count) && Number(count) > 0) &&
    typeof nonce === 'string' &&
    Array.isArray(fingerprints) &&
    fingerprints.every((fingerprint) => typeof fingerprint === 'string')
  );
}

function bytesOf(encoded: unknown): Bytes {
  const bytes = typeof encoded === 'string' ? fromBase64(encoded) : undefined;
  if (bytes === undefined) throw malformed();
  return bytes;
}

function malformed(): Fault {
  return new Fault('the seal entries are malformed');
}
