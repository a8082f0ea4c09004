/**
 * The root key as key services encrypted it, one copy per seal (docs/formats/wrapped-root-key.md). A cluster has an auto
 * seal exactly while it stores this entry. The entry is not replicated, so each cluster of a replication set has its own seal.
 */
import { isObject } from '@holdfast/api/values';
import { type Bytes, fromBase64, toBase64, tryText, utf8 } from '../../base/bytes.ts';
import { tryParseJson } from '../../base/json.ts';
import { Fault } from '../../base/refusal.ts';
import type { WrappedKey } from './key-wrapper.ts';

/** `type` and `name` are those of the seal that wrapped it. */
export type WrappedCopy = WrappedKey & { readonly type: string; readonly name: string };

const VERSION = 1;

export function encodeCopies(copies: readonly WrappedCopy[]): Bytes {
  const seals = copies.map(({ type, name, keyId, ciphertext }) => ({
    type,
    name,
    keyId,
    ciphertext: toBase64(ciphertext),
  }));
  return utf8(JSON.stringify({ version: VERSION, seals }));
}

/**
 * Decodes the entry, which has at least one copy. Returns undefined if it is damaged, which recovery keys can repair. Throws
 * Fault for a newer version.
 */
export function decodeCopies(stored: Bytes): readonly WrappedCopy[] | undefined {
  const { version, seals } = parse(stored);
  if (typeof version === 'number' && version > VERSION)
    throw new Fault(`the wrapped root key has version ${version}: upgrade this server`);
  if (version !== VERSION || !Array.isArray(seals) || seals.length === 0) return undefined;
  const copies = seals.map(copyOf);
  return copies.every((copy) => copy !== undefined) ? copies : undefined;
}

function parse(stored: Bytes): Readonly<Record<string, unknown>> {
  const document = tryParseJson(tryText(stored) ?? '');
  return isObject(document) ? document : {};
}

function copyOf(seal: unknown): WrappedCopy | undefined {
  if (!isObject(seal)) return undefined;
  const { type, name, keyId } = seal;
  const ciphertext = typeof seal['ciphertext'] === 'string' ? fromBase64(seal['ciphertext']) : undefined;
  if (typeof type !== 'string' || typeof name !== 'string' || typeof keyId !== 'string') return undefined;
  return ciphertext && { type, name, keyId, ciphertext };
}
