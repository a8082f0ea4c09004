/**
 * Encrypts the state stream of a snapshot or backup file as a whole, so that the file shows no name of an entry
 * (docs/formats/snapshot.md). The key is derived from the lineage MAC, which all clusters that descend from one initialization can
 * compute. Any other server gets it through the file's lock (`lock.ts`).
 */
import { undefinedOnError } from '@holdfast/api/values';
import { type Bytes, concat, EMPTY, fromBase64, text, toBase64, utf8, wipe } from '../../base/bytes.ts';
import type { AeadKey, Crypto } from '../../base/crypto.ts';
import type { Env } from '../../base/env.ts';
import { badRequest } from '../../base/refusal.ts';
import { type ArchiveFile, BEGIN_NAME } from './archive.ts';
import { encodeMessages, type Message, messagesIn } from './message.ts';

export type LineageMac = (message: Bytes) => Bytes;

const FORMAT = 4;
const CHUNK_NAME = 'holdfast/encrypted';
/** All chunks but the last have this size, so that they do not show where the messages end. */
const CHUNK_BYTES = 192 * 1024;
const SALT_BYTES = 32;
const LABEL = utf8('holdfast archive key v1\n');

const DAMAGED = 'the snapshot was modified or is damaged: it cannot be decrypted';

export async function* encrypted(
  env: Env,
  mac: LineageMac,
  state: AsyncIterable<Bytes>,
): AsyncGenerator<Bytes> {
  const salt = env.entropy.bytes(SALT_BYTES);
  const key = keyOf(env.crypto, mac, salt);
  const chunk = new Uint8Array(CHUNK_BYTES);
  let [filled, count] = [0, 0];
  const sealed = () =>
    encodeMessages([
      { name: CHUNK_NAME, value: key.seal(nonceOf(count++), chunk.subarray(0, filled), EMPTY) },
    ]);
  const begin = { format: FORMAT, salt: toBase64(salt) };
  yield encodeMessages([{ name: BEGIN_NAME, value: utf8(JSON.stringify(begin)) }]);
  for await (let piece of state) {
    while (piece.length > 0) {
      const fitting = piece.subarray(0, CHUNK_BYTES - filled);
      chunk.set(fitting, filled);
      filled += fitting.length;
      piece = piece.subarray(fitting.length);
      if (filled < CHUNK_BYTES) continue;
      yield sealed();
      filled = 0;
    }
  }
  if (filled > 0) yield sealed();
}

/** Returns `file` with its state decrypted. The files of earlier releases have no lock, and are read as they are. */
export function decrypted(crypto: Crypto, mac: LineageMac, file: ArchiveFile): ArchiveFile {
  return {
    async read(take) {
      const isEncrypted = (await file.lock?.()) !== undefined;
      return file.read((state) => take(isEncrypted ? plaintextOf(crypto, mac, state) : state));
    },
  };
}

/** Missing chunks at the end need no check here, because a state ends with a message of its own. */
async function* plaintextOf(
  crypto: Crypto,
  mac: LineageMac,
  state: AsyncIterable<Bytes>,
): AsyncGenerator<Bytes> {
  let key: AeadKey | undefined;
  let count = 0;
  for await (const message of messagesIn(state)) {
    if (key === undefined) {
      key = keyOf(crypto, mac, saltIn(message));
      continue;
    }
    const plaintext = key.open(nonceOf(count++), message.value, EMPTY);
    if (plaintext === undefined) throw badRequest(DAMAGED);
    yield plaintext;
  }
}

function saltIn({ value }: Message): Bytes {
  const { format, salt } = Object(undefinedOnError(() => JSON.parse(text(value))));
  if (format > FORMAT) {
    throw badRequest(
      `the snapshot has format ${Number(format)}, this version reads formats up to ${FORMAT}: restore it with the version that wrote it, or a newer one`,
    );
  }
  const bytes = typeof salt === 'string' ? fromBase64(salt) : undefined;
  if (bytes === undefined) throw badRequest(DAMAGED);
  return bytes;
}

/** Each file has its own key, so a counter can be the nonce. */
function keyOf(crypto: Crypto, mac: LineageMac, salt: Bytes): AeadKey {
  const key = mac(concat(LABEL, salt));
  try {
    return crypto.aeadKey(key);
  } finally {
    wipe(key);
  }
}

function nonceOf(count: number): Bytes {
  const nonce = new Uint8Array(12);
  new DataView(nonce.buffer).setUint32(8, count);
  return nonce;
}
