/**
 * Runs batches of symmetric operations with node:crypto. All code is in one self-contained function, because its source text is
 * sent to worker threads (see key-threads.ts).
 */
import type { CipherTask } from '@holdfast/core/base/ciphers';

type NodeCrypto = typeof import('node:crypto');

export type CipherOperations = {
  ciphers(tasks: readonly CipherTask[]): (Uint8Array | undefined)[];
};

export function cipherOperations(crypto: NodeCrypto): CipherOperations {
  const TAG = { authTagLength: 16 } as const;

  /**
   * HChaCha20 (draft-irtf-cfrg-xchacha, 2.2) is the first and the last row of ChaCha20's state after its rounds. A block of
   * the key stream is that state plus the initial one, which has the constant and `input` in those rows. So OpenSSL does
   * the rounds, and subtracting eight public words gives the result.
   */
  function hChaCha20(key: Uint8Array, input: Uint8Array): Uint8Array {
    const block = crypto.createCipheriv('chacha20', key, input).update(new Uint8Array(64));
    const added = Buffer.concat([Buffer.from('expand 32-byte k'), input]);
    const subkey = Buffer.alloc(32);
    for (let at = 0; at < subkey.length; at += 4) {
      subkey.writeInt32LE((block.readInt32LE(at < 16 ? at : at + 32) - added.readInt32LE(at)) | 0, at);
    }
    block.fill(0);
    return subkey;
  }

  /** OpenSSL lacks XChaCha20. It is ChaCha20 under a key from the first 16 bytes of the nonce, with the other 8 as nonce. */
  function forOpenSsl<T extends CipherTask & { kind: 'seal' | 'open' }>(task: T): T {
    if (task.cipher !== 'xchacha20-poly1305') return task;
    const nonce = new Uint8Array(12);
    nonce.set(task.nonce.subarray(16), 4);
    return {
      ...task,
      cipher: 'chacha20-poly1305',
      key: hChaCha20(task.key, task.nonce.subarray(0, 16)),
      nonce,
    };
  }

  function seal(task: CipherTask & { kind: 'seal' }): Uint8Array {
    const cipher = crypto.createCipheriv(task.cipher as 'aes-256-gcm', task.key, task.nonce, TAG);
    if (task.aad.length > 0) cipher.setAAD(task.aad, { plaintextLength: task.message.length });
    const body = cipher.update(task.message);
    cipher.final();
    const sealed = new Uint8Array(body.length + TAG.authTagLength);
    sealed.set(body);
    sealed.set(cipher.getAuthTag(), body.length);
    return sealed;
  }

  function open(task: CipherTask & { kind: 'open' }): Uint8Array | undefined {
    const end = task.message.length - TAG.authTagLength;
    if (end < 0) return undefined;
    const decipher = crypto.createDecipheriv(task.cipher as 'aes-256-gcm', task.key, task.nonce, TAG);
    if (task.aad.length > 0) decipher.setAAD(task.aad, { plaintextLength: end });
    decipher.setAuthTag(task.message.subarray(end));
    const plaintext = decipher.update(task.message.subarray(0, end));
    try {
      decipher.final();
    } catch {
      // node:crypto reports a wrong tag only by throwing.
      plaintext.fill(0);
      return undefined;
    }
    return new Uint8Array(plaintext);
  }

  return {
    ciphers: (tasks) =>
      tasks.map((task) => {
        if (task.kind === 'seal') return seal(forOpenSsl(task));
        if (task.kind === 'open') return open(forOpenSsl(task));
        const mac = crypto.createHmac(task.hash.replace('sha2-', 'sha'), task.key);
        return new Uint8Array(mac.update(task.message).digest());
      }),
  };
}
