/** Implements core's symmetric ciphers with node:crypto. Small work runs on the calling thread, and the rest on worker threads. */
import type { Ciphers, CipherTask } from '@holdfast/core/base/ciphers';
import { type AeadBatch, aeadBatches, isUniform } from './aead-batches.ts';
import { cipherOperations } from './cipher-operations.ts';
import { onThread } from './key-threads.ts';
import { nodeLibrary } from './node-library.ts';
import { plain } from './symmetric.ts';

// After an `import *`, the bundle would reach every function of node:crypto through a getter, in all files.
const crypto = process.getBuiltinModule('node:crypto');

/**
 * Limits for work on the calling thread. A task takes about 5 µs, which is less than sending it to a thread, and the bytes take 1
 * ms with the slowest cipher.
 */
const INLINE_TASKS_MAX = 128;
const INLINE_BYTES_MAX: number = 256 * 1024;

/** Fewer tasks gain nothing from sharing a cipher context. */
const BATCH_TASKS_MIN = 4;

/** Initial value of RFC 5649. */
const WRAP_IV: Uint8Array = Uint8Array.of(0xa6, 0x59, 0x59, 0xa6);
const WRAP = 'id-aes256-wrap-pad';

const operations = cipherOperations(crypto);
let aeadBatch: AeadBatch | undefined;

/** The ciphers of a running server. Batches above the inline limits are passed to `run`, which uses a worker thread. */
export function threadCiphers(run: typeof onThread = onThread): Ciphers {
  return {
    ...directCiphers(),
    run: async (tasks) => (isSmall(tasks) ? runInline(tasks) : run('ciphers', [tasks])),
  };
}

/** Ciphers for tests and the simulation: every call completes on the calling thread. */
export function directCiphers(): Ciphers {
  return { run: async (tasks) => operations.ciphers(tasks), wrapKey, unwrapKey };
}

function runInline(tasks: readonly CipherTask[]): (Uint8Array | undefined)[] {
  if (tasks.length < BATCH_TASKS_MIN || !isUniform(tasks)) return operations.ciphers(tasks);
  aeadBatch ??= loadBatches();
  return aeadBatch(tasks);
}

function loadBatches(): AeadBatch {
  try {
    return aeadBatches(nodeLibrary(import.meta.url));
  } catch {
    // An upgrade may have removed koffi's files below a running server. node:crypto gives the same results.
    return operations.ciphers;
  }
}

function isSmall(tasks: readonly CipherTask[]): boolean {
  const bytes = tasks.reduce(
    (sum, task) => sum + task.message.length + ('aad' in task ? task.aad.length : 0),
    0,
  );
  return tasks.length <= INLINE_TASKS_MAX && bytes <= INLINE_BYTES_MAX;
}

const wrapKey: Ciphers['wrapKey'] = (wrappingKey, key) => {
  const cipher = crypto.createCipheriv(WRAP, wrappingKey, WRAP_IV);
  return plain(Buffer.concat([cipher.update(key), cipher.final()]));
};

const unwrapKey: Ciphers['unwrapKey'] = (wrappingKey, wrapped) => {
  try {
    const decipher = crypto.createDecipheriv(WRAP, wrappingKey, WRAP_IV);
    return plain(Buffer.concat([decipher.update(wrapped), decipher.final()]));
  } catch {
    return undefined;
  }
};
