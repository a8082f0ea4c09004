/**
 * Seals or opens many messages with one cipher context of the OpenSSL in Node.js (docs/internals/node-internals.md). node:crypto
 * needs a new context and three buffers for each message, which takes seven times as long as encrypting a short one.
 *
 * OpenSSL reads keys and nonces without a length, so `isUniform` checks them. The context is freed, and with that wiped, before
 * the call returns.
 */
import { assert } from '@holdfast/core/base/assert';
import type { Bytes } from '@holdfast/core/base/bytes';
import type { Cipher, CipherTask } from '@holdfast/core/base/ciphers';
import type { NodeLibrary } from './node-library.ts';

type AeadTask = CipherTask & { readonly kind: 'seal' | 'open' };

/** Tasks of the same kind and the same OpenSSL cipher, whose keys and nonces have that cipher's lengths. */
type Uniform = readonly [AeadTask, ...AeadTask[]];

/** Runs a batch of tasks. The results share one buffer. */
export type AeadBatch = (tasks: Uniform) => (Bytes | undefined)[];

const KEY_BYTES: { readonly [cipher in Cipher]?: number } = {
  'aes-128-gcm': 16,
  'aes-256-gcm': 32,
  'chacha20-poly1305': 32,
};
const NONCE_BYTES = 12;
const TAG_BYTES = 16;

/** `EVP_CTRL_AEAD_*` of `openssl/evp.h`. */
const GET_TAG = 0x10;
const SET_TAG = 0x11;

/** Whether `tasks` can share one cipher context. See `Uniform`. */
export function isUniform(tasks: readonly CipherTask[]): tasks is Uniform {
  const [first] = tasks;
  if (first === undefined || first.kind === 'hmac') return false;
  return tasks.every(
    (task) =>
      task.kind === first.kind &&
      task.cipher === first.cipher &&
      task.key.length === KEY_BYTES[task.cipher] &&
      task.nonce.length === NONCE_BYTES,
  );
}

/** Binds OpenSSL's cipher functions, and returns the function that runs a batch. */
export function aeadBatches(node: NodeLibrary): AeadBatch {
  const openssl = {
    clearErrors: node.func('void ERR_clear_error()'),
    cipherNamed: node.func('void *EVP_get_cipherbyname(const char *name)'),
    newContext: node.func('void *EVP_CIPHER_CTX_new()'),
    freeContext: node.func('void EVP_CIPHER_CTX_free(void *context)'),
    init: node.func(
      'int EVP_CipherInit_ex(void *, void *cipher, void *engine, const void *key, const void *nonce, int seals)',
    ),
    update: node.func(
      'int EVP_CipherUpdate(void *, void *output, void *written, const void *input, int length)',
    ),
    finish: node.func('int EVP_CipherFinal_ex(void *, void *output, void *written)'),
    control: node.func('int EVP_CIPHER_CTX_ctrl(void *, int command, int length, void *tag)'),
  };
  // A copy into these costs less than moving each small array out of V8's heap.
  const nonce = new Uint8Array(new ArrayBuffer(NONCE_BYTES));
  const tag = new Uint8Array(new ArrayBuffer(TAG_BYTES));
  const written = new Int32Array(new ArrayBuffer(4));

  /** These are stream ciphers: `update` writes as many bytes as it reads, and `finish` none. */
  function transform(context: bigint, { aad, message }: AeadTask, length: number, output: Bytes): void {
    assert(length <= output.length && length <= message.length, 'OpenSSL stays within both arrays');
    if (aad.length > 0) succeed(openssl.update(context, null, written, aad, aad.length));
    if (length > 0) succeed(openssl.update(context, output, written, message, length));
  }

  function seal(context: bigint, task: AeadTask, output: Bytes): Bytes {
    transform(context, task, task.message.length, output);
    succeed(openssl.finish(context, tag, written));
    succeed(openssl.control(context, GET_TAG, TAG_BYTES, tag));
    output.set(tag, task.message.length);
    return output;
  }

  function open(context: bigint, task: AeadTask, output: Bytes): Bytes | undefined {
    if (task.message.length < TAG_BYTES) return undefined;
    tag.set(task.message.subarray(output.length));
    succeed(openssl.control(context, SET_TAG, TAG_BYTES, tag));
    transform(context, task, output.length, output);
    if (openssl.finish(context, tag, written) === 1) return output;
    output.fill(0);
    return undefined;
  }

  return (tasks) => {
    const seals = Number(tasks[0].kind === 'seal');
    const memory = new ArrayBuffer(tasks.reduce((sum, task) => sum + outputBytes(task), 0));
    const context: bigint | null = openssl.newContext();
    if (!context) throw new Error('OpenSSL is out of memory');
    try {
      succeed(openssl.init(context, openssl.cipherNamed(tasks[0].cipher), null, null, null, seals));
      let key: Bytes | undefined;
      let at = 0;
      return tasks.map((task) => {
        nonce.set(task.nonce);
        succeed(openssl.init(context, null, null, task.key === key ? null : task.key, nonce, seals));
        key = task.key;
        const output = new Uint8Array(memory, at, outputBytes(task));
        at += output.length;
        return (seals ? seal : open)(context, task, output);
      });
    } finally {
      openssl.freeContext(context);
      // node:crypto reads the same queue, and would report these errors as its own.
      openssl.clearErrors();
    }
  };
}

function outputBytes({ kind, message }: AeadTask): number {
  return kind === 'seal' ? message.length + TAG_BYTES : Math.max(0, message.length - TAG_BYTES);
}

function succeed(result: number): void {
  if (result !== 1) throw new Error('OpenSSL could not run the cipher');
}
