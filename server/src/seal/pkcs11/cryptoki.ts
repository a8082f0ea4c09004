/**
 * The C interface of a PKCS#11 library (OASIS PKCS#11 2.40). Calls block, so only the HSM process loads this file.
 *
 * On the 64-bit systems that we run on, every argument and every field that we pass is one word: a CK_ULONG or a pointer.
 */
import { messageOf } from '@holdfast/api/values';
import { SealError, type SealErrorKind } from '@holdfast/core/storage/seal/key-wrapper';
import koffi from 'koffi';

/** A Buffer is passed as its address. */
export type Word = number | bigint | Buffer;

export const WORD_BYTES = 8;

/** Positions in CK_FUNCTION_LIST, after its version. Some libraries export no other symbol than the one that gives it. */
const FUNCTIONS = {
  C_Initialize: 0,
  C_Finalize: 1,
  C_GetSlotList: 4,
  C_GetTokenInfo: 6,
  C_OpenSession: 12,
  C_Login: 18,
  C_GetAttributeValue: 24,
  C_FindObjectsInit: 26,
  C_FindObjects: 27,
  C_FindObjectsFinal: 28,
  C_EncryptInit: 29,
  C_Encrypt: 30,
  C_DecryptInit: 33,
  C_Decrypt: 34,
  C_SignInit: 42,
  C_Sign: 43,
  C_GenerateKey: 58,
  C_GenerateKeyPair: 59,
} as const;

const CKR_USER_ALREADY_LOGGED_IN = 0x100;
const MECHANISM_ADVICE = 'check that the HSM supports "mechanism" and "rsa_oaep_hash" with this key';

const RESULTS: Readonly<Record<number, readonly [name: string, kind: SealErrorKind, advice?: string]>> = {
  3: ['CKR_SLOT_ID_INVALID', 'unreachable', 'slot numbers can change, so prefer "token_label"'],
  5: ['CKR_GENERAL_ERROR', 'unreachable'],
  6: ['CKR_FUNCTION_FAILED', 'unreachable'],
  7: ['CKR_ARGUMENTS_BAD', 'key-unusable', MECHANISM_ADVICE],
  [0x30]: ['CKR_DEVICE_ERROR', 'unreachable'],
  [0x32]: ['CKR_DEVICE_REMOVED', 'unreachable'],
  [0x40]: ['CKR_ENCRYPTED_DATA_INVALID', 'wrong-key'],
  [0x41]: ['CKR_ENCRYPTED_DATA_LEN_RANGE', 'wrong-key'],
  [0x60]: ['CKR_KEY_HANDLE_INVALID', 'key-unusable'],
  [0x63]: ['CKR_KEY_TYPE_INCONSISTENT', 'key-unusable', MECHANISM_ADVICE],
  [0x68]: ['CKR_KEY_FUNCTION_NOT_PERMITTED', 'key-unusable', "the key's attributes forbid this operation"],
  [0x70]: ['CKR_MECHANISM_INVALID', 'key-unusable', MECHANISM_ADVICE],
  [0x71]: ['CKR_MECHANISM_PARAM_INVALID', 'key-unusable', MECHANISM_ADVICE],
  [0xa0]: ['CKR_PIN_INCORRECT', 'denied'],
  [0xa1]: ['CKR_PIN_INVALID', 'denied'],
  [0xa2]: ['CKR_PIN_LEN_RANGE', 'denied'],
  [0xa3]: ['CKR_PIN_EXPIRED', 'denied'],
  [0xa4]: ['CKR_PIN_LOCKED', 'denied'],
  [0xb3]: ['CKR_SESSION_HANDLE_INVALID', 'unreachable'],
  [0xe0]: ['CKR_TOKEN_NOT_PRESENT', 'unreachable'],
  [0xe1]: ['CKR_TOKEN_NOT_RECOGNIZED', 'unreachable'],
  [0x102]: ['CKR_USER_PIN_NOT_INITIALIZED', 'denied'],
};

export class Cryptoki {
  readonly #list: unknown;
  /** Keeps the memory that a struct points to from being collected. */
  readonly #pointees = new WeakMap<Buffer, readonly Word[]>();

  constructor(path: string) {
    try {
      const list = [null];
      const result = koffi.load(path).func('unsigned long C_GetFunctionList(_Out_ void **list)')(list);
      if (Number(result) !== 0) throw new Error(`C_GetFunctionList returned ${result}`);
      [this.#list] = list;
    } catch (error) {
      throw new SealError('unreachable', `cannot load the PKCS#11 library ${path}: ${messageOf(error)}`);
    }
  }

  /** Throws SealError unless the function succeeds. */
  call(name: keyof typeof FUNCTIONS, ...args: readonly Word[]): void {
    const pointer = koffi.decode(this.#list, WORD_BYTES * (1 + FUNCTIONS[name]), 'void *');
    const prototype = koffi.proto(
      'unsigned long',
      args.map(() => 'uint64_t'),
    );
    const result = Number(koffi.call(pointer, prototype, ...args.map(valueOfWord)));
    if (result === 0 || result === CKR_USER_ALREADY_LOGGED_IN) return;
    const [code, kind, advice] = RESULTS[result] ?? [`0x${result.toString(16)}`, 'unreachable'];
    // Libraries differ in what they return for a ciphertext that fails authentication.
    const isWrongKey = name === 'C_Decrypt' && /GENERAL_ERROR|FUNCTION_FAILED/.test(code);
    throw new SealError(
      isWrongKey ? 'wrong-key' : kind,
      `${name} returned ${code}${advice ? `: ${advice}` : ''}`,
    );
  }

  /** A struct, or an array of structs. */
  struct(...fields: readonly Word[]): Buffer {
    const struct = Buffer.alloc(fields.length * WORD_BYTES);
    for (const [at, field] of fields.entries()) struct.writeBigUInt64LE(valueOfWord(field), at * WORD_BYTES);
    this.#pointees.set(struct, fields);
    return struct;
  }
}

export function wordAt(struct: Buffer, index = 0): bigint {
  return struct.readBigUInt64LE(index * WORD_BYTES);
}

function valueOfWord(word: Word): bigint {
  if (!Buffer.isBuffer(word)) return BigInt(word);
  return word.length === 0 ? 0n : koffi.address(word);
}
