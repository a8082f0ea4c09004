/**
 * Decodes batch tokens from the source, the Vault or OpenBao cluster that the data was migrated from. Such a token is a protobuf
 * message, encrypted with one of the source's barrier keys (docs/formats/imported-tokens.md).
 */
import { type Decoded, decode } from '@holdfast/api/protobuf';
import { type Bytes, EMPTY, fromBase64 } from '../../../base/bytes.ts';
import type { Crypto } from '../../../base/crypto.ts';

const PAIR = { key: [1, 'string'], value: [2, 'string'] } as const;

export const BATCH_MESSAGE = {
  parent: [3, 'string'],
  policies: [4, 'string', 'repeated'],
  path: [5, 'string'],
  meta: [6, () => PAIR, 'repeated'],
  displayName: [7, 'string'],
  creationSeconds: [9, 'int'],
  ttlNs: [10, 'int'],
  role: [12, 'string'],
  entityId: [14, 'string'],
  boundCidrs: [15, 'string', 'repeated'],
  namespaceId: [16, 'string'],
  type: [18, 'int'],
  internalMeta: [19, () => PAIR, 'repeated'],
  inlinePolicy: [20, 'string'],
  noIdentityPolicies: [21, 'bool'],
} as const;

/** Times are ms since 1970. */
export type SourceBatch = Decoded<typeof BATCH_MESSAGE> & {
  readonly creationTime: number;
  readonly expireTime: number;
};

const TEXT = /^(?:hv)?b\.([\w-]+)(?:\.(\w+))?$/;
const TYPE_BATCH = 2;
const VERSION = 2;
const VERSION_AT = 4;
const NONCE_AT = 5;
const SEALED_AT = 17;
const TAG_BYTES = 16;
const NS_PER_MS = 1e6;

/**
 * Decrypts a batch token. Undefined if the source has not issued it, or if it has an unknown field, which may be a restriction. A
 * storage entry of the source cannot be passed off as a token: it has its key as associated data, and a token has none.
 */
export function decryptBatch(
  crypto: Crypto,
  keyOf: (term: number) => Bytes | undefined,
  text: string,
): SourceBatch | undefined {
  const [, digits = '', namespaceId = 'root'] = TEXT.exec(text) ?? [];
  const bytes = fromBase64(digits);
  if (bytes === undefined || bytes.length < SEALED_AT + TAG_BYTES || bytes[VERSION_AT] !== VERSION)
    return undefined;
  const key = keyOf(new DataView(bytes.buffer, bytes.byteOffset).getUint32(0));
  const plain =
    key && crypto.aeadKey(key).open(bytes.subarray(NONCE_AT, SEALED_AT), bytes.subarray(SEALED_AT), EMPTY);
  const message = plain && messageIn(plain);
  if (message?.type !== TYPE_BATCH || message.namespaceId !== namespaceId) return undefined;
  const creationTime = message.creationSeconds * 1000;
  return { ...message, creationTime, expireTime: creationTime + Math.floor(message.ttlNs / NS_PER_MS) };
}

function messageIn(plain: Bytes): Decoded<typeof BATCH_MESSAGE> | undefined {
  try {
    return decode(BATCH_MESSAGE, plain, () => {
      throw new RangeError('unknown field');
    });
  } catch (error) {
    if (error instanceof RangeError) return undefined;
    throw error;
  }
}
