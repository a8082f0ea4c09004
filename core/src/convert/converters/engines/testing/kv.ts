/** The entries of a KV version 2 mount, as Vault writes them. */
import { encode } from '../../../../../../server/src/libraries/protobuf.ts';
import { type Bytes, toHex, utf8 } from '../../../../base/bytes.ts';
import type { Crypto } from '../../../../base/crypto.ts';
import { TIME } from '../../../source/protobuf.ts';

export const KV_SALT = '5a170000-0000-4000-8000-000000000000';

const WRITTEN = { seconds: 1_700_000_000, nanos: 123_456_789 };
const VERSION = { created: [1, () => TIME] } as const;
const NUMBERED = { number: [1, 'int'], version: [2, () => VERSION] } as const;
const METADATA = {
  path: [1, 'string'],
  versions: [2, () => NUMBERED, 'repeated'],
  current: [3, 'int'],
  created: [5, () => TIME],
  updated: [6, () => TIME],
} as const;
const DOCUMENT = { data: [1, 'bytes'], created: [2, () => TIME] } as const;

export function metadataEntry(path: string, current: number): Bytes {
  const versions = Array.from({ length: current }, (_, at) => ({
    number: at + 1,
    version: { created: WRITTEN },
  }));
  return encode(METADATA, { path, versions, current, created: WRITTEN, updated: WRITTEN });
}

export function versionEntry(json: string): Bytes {
  return encode(DOCUMENT, { data: utf8(json), created: WRITTEN });
}

export function versionName(crypto: Crypto, path: string, number: number): string {
  return toHex(crypto.sha256(utf8(`${KV_SALT}${path}|${number}`))).replace(/^.../, 'versions/$&/');
}
