/** Public keys that an operator gave as PEM. */
import { pem, pemBlocks } from '@holdfast/api/pem';
import type { Slot } from '../../../base/memory.ts';
import type { ExternalContext } from '../../../model/logical/external-call.ts';
import type { PublicKey } from './signed-token.ts';

/** The maximum number of keys in one configuration: each may have to be tried. */
const KEYS_MAX = 100;

/** Caches keys by their PEM text, because parsing is slower than a lookup. */
const KNOWN: Slot<Map<string, PublicKey>> = { create: () => new Map() };
const KNOWN_MAX = 2 * KEYS_MAX;

type Mount = Pick<ExternalContext, 'env' | 'instance'>;

/** The keys of PEM texts, certificates included; undefined when a text holds none, or all together hold too many. */
export function staticKeys(at: Mount, texts: readonly string[]): readonly PublicKey[] | undefined {
  const blocks = texts.map(pemBlocks);
  if (blocks.some((found) => found.length === 0) || blocks.flat().length > KEYS_MAX) return undefined;
  const keys = blocks.flat().map(({ label, base64 }) => keyIn(at, pem(label, base64)));
  return keys.every((key) => key !== undefined) ? keys : undefined;
}

function keyIn({ env, instance }: Mount, block: string): PublicKey | undefined {
  const known = instance.memory(KNOWN);
  const found = known.get(block);
  if (found !== undefined) return found;
  const read = env.crypto.keys.read(block);
  if (read === undefined || read.kind === 'x25519') return undefined;
  const key = { keyId: undefined, kind: read.kind, der: read.publicKey };
  if (known.size >= KNOWN_MAX) known.clear();
  known.set(block, key);
  return key;
}
