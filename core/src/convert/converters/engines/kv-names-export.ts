/**
 * The storage keys of secrets in the target's KV version 2. Each segment of a path is encrypted with AES-GCM under a key that is derived
 * from the path of its folder. The nonce is an HMAC of the segment, so the target finds an entry by encrypting its name again.
 */
import { hkdf } from '../../../backends/engines/transit/cipher.ts';
import { blankKey } from '../../../backends/engines/transit/create.ts';
import { type Bytes, EMPTY, toBase64, toHex, utf8 } from '../../../base/bytes.ts';
import type { AeadKey, MacKey } from '../../../base/crypto.ts';
import type { Env } from '../../../base/env.ts';
import { uuid } from '../../../base/ids.ts';
import type { ExportItem } from '../../contract/exporter.ts';
import { CONVERGENT_VERSION, putKeyPolicy } from './key-policy-export.ts';
import { saltedVersionKey } from './kv.ts';

type Folder = {
  readonly name: string;
  /** Its plaintext path from the mount's storage, and its encrypted one. Neither has a trailing slash. */
  readonly context: string;
  readonly key: string;
  readonly cipher: AeadKey;
  readonly nonces: MacKey;
};

const KEY_BYTES = 32;
const NONCE_BYTES = 12;
/** In the order of Go's `big.Int`. */
const DIGITS = '0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ';
/** As many as a double holds exactly. */
const CHUNK_DIGITS = 8;
const CHUNK = BigInt(DIGITS.length) ** BigInt(CHUNK_DIGITS);

export class SecretNames {
  readonly #env: Env;
  readonly #uuid: string;
  readonly #secret: Bytes;
  readonly #salt: string;
  readonly #top: Folder;
  /** The folders of the last path, from the top down. Secrets come in key order, so the next one shares most of them. */
  readonly #folders: Folder[] = [];

  constructor({ env, mount }: ExportItem) {
    this.#env = env;
    this.#uuid = mount.backendAwareUuid;
    this.#secret = env.entropy.bytes(KEY_BYTES);
    this.#salt = uuid(env.entropy);
    this.#top = this.#folder('', `${this.#uuid}/metadata`, `${this.#uuid}/metadata`);
  }

  /** Writes the salt and the key. */
  async store(item: ExportItem): Promise<void> {
    const key = {
      ...blankKey({ name: 'metadata', type: 'aes256-gcm96', derived: true, convergent: true }),
      latestVersion: 1,
    };
    const version = {
      creationTime: item.now,
      secret: toBase64(this.#secret),
      hmacKey: toBase64(this.#env.entropy.bytes(KEY_BYTES)),
      convergentVersion: CONVERGENT_VERSION,
    };
    const fields = { version_template: '{{version}}:', storage_prefix: this.#uuid };
    await putKeyPolicy(item, { key, versions: new Map([[1, version]]) }, fields, `${this.#uuid}/`);
    item.put(`${this.#uuid}/salt`, this.#salt);
  }

  versionKey(path: string, number: string): string {
    return `${this.#uuid}/${saltedVersionKey(this.#env, this.#salt, path, number)}`;
  }

  /** `path` has no empty segment. */
  metadataKey(path: string): string {
    let parent = this.#top;
    for (const [depth, name] of path.split('/').slice(0, -1).entries()) {
      let folder = this.#folders[depth];
      if (folder?.name !== name) {
        folder = this.#folder(name, `${parent.context}/${name}`, keyIn(parent, name));
        this.#folders.splice(depth, Infinity, folder);
      }
      parent = folder;
    }
    return keyIn(parent, path.slice(path.lastIndexOf('/') + 1));
  }

  #folder(name: string, context: string, key: string): Folder {
    const { crypto } = this.#env;
    const derived = hkdf(this.#env, this.#secret, utf8(context), 2 * KEY_BYTES);
    const [cipher, nonces] = [derived.subarray(0, KEY_BYTES), derived.subarray(KEY_BYTES)];
    return { name, context, key, cipher: crypto.aeadKey(cipher), nonces: crypto.macKey(nonces) };
  }
}

function keyIn({ key, cipher, nonces }: Folder, name: string): string {
  const plaintext = utf8(name);
  const nonce = nonces.mac(plaintext).subarray(0, NONCE_BYTES);
  // The length of the nonce is a multiple of three, so its base64 has no padding.
  return `${key}/${base62Of(utf8(`1:${toBase64(nonce)}${toBase64(cipher.seal(nonce, plaintext, EMPTY))}`))}`;
}

/** `bytes` as one big-endian number. */
function base62Of(bytes: Bytes): string {
  let digits = '';
  for (let rest = BigInt(`0x${toHex(bytes)}`); rest > 0n;) {
    let chunk = Number(rest % CHUNK);
    rest /= CHUNK;
    for (let count = 0; count < CHUNK_DIGITS && (chunk > 0 || rest > 0n); count++) {
      const above = Math.floor(chunk / DIGITS.length);
      digits = DIGITS[chunk - above * DIGITS.length] + digits;
      chunk = above;
    }
  }
  return digits;
}
