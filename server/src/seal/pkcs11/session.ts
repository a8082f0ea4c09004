/** A logged-in session with a PKCS#11 token: its keys and single-part operations. */
import { randomBytes } from 'node:crypto';
import { SealError } from '@holdfast/core/storage/seal/key-wrapper';
import { Cryptoki, WORD_BYTES, type Word, wordAt } from './cryptoki.ts';
import type { KeyName, Pkcs11Config } from './settings.ts';

export type KeyKind = 'aes' | 'hmac' | 'rsa-public' | 'rsa-private';
export type Key = KeyName & { readonly handle: bigint };
/** A Buffer is the parameter itself, and a list the fields of its struct. */
export type MechanismCall = { readonly type: number; readonly parameter?: Buffer | readonly Word[] };

const CKA = {
  CLASS: 0x0,
  TOKEN: 0x1,
  PRIVATE: 0x2,
  LABEL: 0x3,
  KEY_TYPE: 0x100,
  ID: 0x102,
  SENSITIVE: 0x103,
  ENCRYPT: 0x104,
  DECRYPT: 0x105,
  SIGN: 0x108,
  VERIFY: 0x10a,
  MODULUS: 0x120,
  MODULUS_BITS: 0x121,
  PUBLIC_EXPONENT: 0x122,
  VALUE_LEN: 0x161,
  EXTRACTABLE: 0x162,
} as const;

type Attributes = Partial<Record<keyof typeof CKA, boolean | number | Buffer>>;

/** Object class and key type. An HMAC key may have one of several types. */
const KINDS: Readonly<Record<KeyKind, Attributes>> = {
  aes: { CLASS: 4, KEY_TYPE: 0x1f },
  hmac: { CLASS: 4, SIGN: true },
  'rsa-public': { CLASS: 2, KEY_TYPE: 0 },
  'rsa-private': { CLASS: 3, KEY_TYPE: 0 },
};

const CKK_GENERIC_SECRET = 0x10;
const CKM_RSA_PKCS_KEY_PAIR_GEN = 0x0;
const CKM_GENERIC_SECRET_KEY_GEN = 0x350;
const CKM_AES_KEY_GEN = 0x1080;
const CKF_OS_LOCKING_OK = 2;
const CKF_RW_SESSION = 2;
const CKF_SERIAL_SESSION = 4;
const CKU_USER = 1;

const SLOTS_MAX = 4096;
const MATCHES_MAX = 16;
/** Enough for CK_TOKEN_INFO, an attribute, and the output of a 16384-bit RSA key. */
const OUTPUT_BYTES_MAX = 2048;
const TOKEN_LABEL_BYTES = 32;

export class Session {
  readonly #library: Cryptoki;
  readonly #handle: bigint;

  constructor(config: Pkcs11Config) {
    const library = new Cryptoki(config.lib);
    this.#library = library;
    library.call('C_Initialize', library.struct(0, 0, 0, 0, CKF_OS_LOCKING_OK, 0));
    const flags = CKF_SERIAL_SESSION | (config.generatesKey || config.forcesReadWrite ? CKF_RW_SESSION : 0);
    const handle = library.struct(0);
    library.call('C_OpenSession', this.#slotOf(config), flags, 0, 0, handle);
    this.#handle = wordAt(handle);
    const pin = Buffer.from(config.pin);
    library.call('C_Login', this.#handle, CKU_USER, pin, pin.length);
  }

  close(): void {
    this.#library.call('C_Finalize', 0);
  }

  /** Finds the keys of this kind and name, ordered by ID. */
  find(kind: KeyKind, name: KeyName): readonly Key[] {
    const found = Buffer.alloc(MATCHES_MAX * WORD_BYTES);
    const count = this.#library.struct(0);
    this.#library.call(
      'C_FindObjectsInit',
      this.#handle,
      ...this.#template({ ...KINDS[kind], ...attributesOf(name) }),
    );
    this.#library.call('C_FindObjects', this.#handle, found, MATCHES_MAX, count);
    this.#library.call('C_FindObjectsFinal', this.#handle);
    return Array.from({ length: Number(wordAt(count)) }, (_, at) => wordAt(found, at))
      .map((handle) => ({
        handle,
        label: this.attribute(handle, 'LABEL').toString(),
        id: this.attribute(handle, 'ID').toString('hex'),
      }))
      .sort((a, b) => (a.id < b.id ? -1 : 1));
  }

  attribute(handle: bigint, name: keyof typeof CKA): Buffer {
    const value = Buffer.alloc(OUTPUT_BYTES_MAX);
    const template = this.#library.struct(CKA[name], value, value.length);
    this.#library.call('C_GetAttributeValue', this.#handle, handle, template, 1);
    return value.subarray(0, Number(wordAt(template, 2)));
  }

  /** Generates a key that cannot leave the token, of the size that Vault generates. */
  generate(kind: KeyKind, name: KeyName): void {
    const library = this.#library;
    const stored = { TOKEN: true, ID: randomBytes(4), ...attributesOf(name) };
    const secret = { ...stored, ...KINDS[kind], PRIVATE: true, SENSITIVE: true, EXTRACTABLE: false };
    if (kind === 'aes' || kind === 'hmac') {
      const use =
        kind === 'aes' ? { ENCRYPT: true, DECRYPT: true } : { KEY_TYPE: CKK_GENERIC_SECRET, VERIFY: true };
      const mechanism = library.struct(kind === 'aes' ? CKM_AES_KEY_GEN : CKM_GENERIC_SECRET_KEY_GEN, 0, 0);
      const template = this.#template({ ...secret, ...use, VALUE_LEN: 32 });
      library.call('C_GenerateKey', this.#handle, mechanism, ...template, library.struct(0));
      return;
    }
    const size = { MODULUS_BITS: 2048, PUBLIC_EXPONENT: Buffer.from([1, 0, 1]) };
    library.call(
      'C_GenerateKeyPair',
      this.#handle,
      library.struct(CKM_RSA_PKCS_KEY_PAIR_GEN, 0, 0),
      ...this.#template({ ...stored, ...KINDS['rsa-public'], ...size, ENCRYPT: true }),
      ...this.#template({ ...secret, ...KINDS['rsa-private'], DECRYPT: true }),
      library.struct(0),
      library.struct(0),
    );
  }

  run(
    operation: 'Encrypt' | 'Decrypt' | 'Sign',
    { type, parameter = [] }: MechanismCall,
    key: Key,
    input: Buffer,
  ): Buffer {
    const library = this.#library;
    const bytes = Buffer.isBuffer(parameter) ? parameter : library.struct(...parameter);
    const output = Buffer.alloc(OUTPUT_BYTES_MAX);
    const length = library.struct(output.length);
    library.call(`C_${operation}Init`, this.#handle, library.struct(type, bytes, bytes.length), key.handle);
    library.call(`C_${operation}`, this.#handle, input, input.length, output, length);
    return output.subarray(0, Number(wordAt(length)));
  }

  #template(attributes: Attributes): readonly [Buffer, number] {
    const entries = Object.entries(attributes);
    const fields = entries.flatMap(([name, given]) => {
      const value = typeof given === 'number' ? this.#library.struct(given) : given;
      const bytes = typeof value === 'boolean' ? Buffer.from([Number(value)]) : value;
      // Object.entries forgets the type of the keys.
      return [CKA[name as keyof typeof CKA], bytes, bytes.length];
    });
    return [this.#library.struct(...fields), entries.length];
  }

  #slotOf({ slot, tokenLabel }: Pkcs11Config): bigint {
    const slots = Buffer.alloc(SLOTS_MAX * WORD_BYTES);
    const count = this.#library.struct(0);
    // Some libraries refresh their list only when they are asked for its length.
    this.#library.call('C_GetSlotList', 1, 0, count);
    count.writeBigUInt64LE(BigInt(SLOTS_MAX));
    this.#library.call('C_GetSlotList', 1, slots, count);
    const present = Array.from({ length: Number(wordAt(count)) }, (_, at) => wordAt(slots, at));
    const matches = present.filter(
      (id) => (slot ?? id) === id && (tokenLabel === undefined || this.#labelOf(id) === tokenLabel),
    );
    const wanted = `token${tokenLabel === undefined ? '' : ` labelled "${tokenLabel}"`}${slot === undefined ? '' : ` in slot ${slot}`}`;
    if (matches.length > 1)
      throw new SealError('key-unusable', `there is more than one ${wanted}: set "slot"`);
    if (matches[0] !== undefined) return matches[0];
    const list = present.slice(0, MATCHES_MAX).map((id) => `${id} "${this.#labelOf(id)}"`);
    throw new SealError(
      'unreachable',
      `there is no ${wanted}; slots with a token: ${list.join(', ') || 'none'}`,
    );
  }

  #labelOf(slot: bigint): string {
    const info = Buffer.alloc(OUTPUT_BYTES_MAX);
    this.#library.call('C_GetTokenInfo', slot, info);
    return info.toString('utf8', 0, TOKEN_LABEL_BYTES).replace(/[\0 ]+$/, '');
  }
}

function attributesOf({ label, id }: KeyName): Attributes {
  return {
    ...(label !== '' && { LABEL: Buffer.from(label) }),
    ...(id !== '' && { ID: Buffer.from(id, 'hex') }),
  };
}
