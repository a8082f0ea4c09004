import type { Mutant } from '../src/mutants/mutant.ts';

export const BARRIER_MUTANTS: readonly Mutant[] = [
  {
    name: 'same-key-in-a-new-epoch',
    file: 'storage/barrier/aes-gcm-barrier.ts',
    find: 'await this.rotate(tx, lossless ? 0 : this.#open().active + LOST_TERMS_MAX);',
    replace: '',
    breaks: 'diverged clusters encrypt under the same key',
  },
  {
    name: 'nonce-of-one-byte',
    file: 'storage/barrier/envelope.ts',
    find: 'const nonce = entropy.bytes(NONCE_BYTES);',
    replace: 'const nonce = new Uint8Array(NONCE_BYTES);\n  nonce.set(entropy.bytes(1), 11);',
    breaks: 'nonces repeat',
  },
  {
    name: 'stale-cache',
    file: 'storage/barrier/aes-gcm-barrier.ts',
    find: 'for (const key of keys) this.#cache.forget(key);',
    replace: "for (const key of keys) if (!key.startsWith('local/')) this.#cache.forget(key);",
    breaks: 'the cache serves revoked entries',
    profile: 'tenants',
  },
  {
    name: 'keyring-of-yesterday',
    file: 'storage/barrier/aes-gcm-barrier.ts',
    find: 'if (written !== undefined && next !== undefined) this.#installCommitted(written, next, sealed);',
    replace: 'void sealed;',
    breaks: 'a new epoch keeps using the previous key',
  },
  {
    name: 'cached-reads-do-not-count',
    file: 'storage/barrier/barrier-tx.ts',
    find: `      ledgerTx.observe(key);
`,
    replace: '',
    breaks: 'cached reads are excluded from conflict detection',
    profile: 'contention',
  },
];
