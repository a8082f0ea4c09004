/** Bugs around key material and rekeys. */
import type { Mutant } from '../src/mutants/mutant.ts';

const GUARD = 'replication/dr/keys/key-guard.ts';

export const KEY_MUTANTS: readonly Mutant[] = [
  {
    name: 'an-unconfirmed-key-is-used',
    file: GUARD,
    find: 'if (required === 0 || lacking.length === 0) return;',
    replace: 'return;',
    breaks: 'synchronous mode returns ciphertext that a failover makes unreadable',
    profile: 'synchronous-keys',
  },
  {
    name: 'transit-declares-no-versions',
    file: 'backends/engines/transit/backend.ts',
    find: '/^version',
    replace: '/^no-version',
    breaks: 'a transit key version is used before a secondary has it',
    profile: 'synchronous-keys',
  },
  {
    name: 'a-batch-token-needs-no-key',
    file: 'requests/kernel/durability/await-keys.ts',
    find: '[...read, KEYRING_KEY]',
    replace: 'read',
    breaks: 'a batch token is encrypted under a key term that no secondary has',
    profile: 'synchronous-keys',
  },
  {
    name: 'a-restart-forgets-unconfirmed-keys',
    file: GUARD,
    find: 'putNote(tx, id, note);',
    replace: '',
    breaks: 'after a restart an unreplicated key counts as confirmed',
    profile: 'lost-rekey',
  },
  {
    name: 'an-unprotected-key-gives-no-warning',
    file: GUARD,
    find: 'if (required === 0) return KEY_TEXT.unprotected(namesOf(lacking));',
    replace: 'if (required === 0) return undefined;',
    breaks: 'writing a key without a secondary returns no warning',
    profile: 'lost-rekey',
  },
  {
    name: 'a-lone-rekey-gives-no-warning',
    file: 'replication/dr/keys/rekey-guard.ts',
    find: '[KEY_TEXT.keepOldShares(lacking)]',
    replace: '[]',
    breaks: 'a rekey does not warn that a secondary still needs the old shares',
    profile: 'lost-rekey',
  },
  {
    name: 'a-lost-rekey-stops-nobody',
    file: 'replication/dr/keys/lost-rekey.ts',
    find: 'theirs.replaces?.includes(mine.nonce) ?',
    replace: 'true ?',
    breaks: 'a rejoin returns both clusters to the retired key shares',
    profile: 'lost-rekey',
  },
  {
    name: 'a-carry-over-leaves-the-root-key',
    file: 'replication/dr/keys/carry-over.ts',
    find: 'loadBytes(publicKey)',
    replace: 'loadBytes(publicKey).toReversed()',
    breaks: 'after a carry-over no key shares unseal either cluster',
    profile: 'lost-rekey',
  },
  {
    name: 'a-promotion-takes-the-next-term',
    file: 'storage/barrier/aes-gcm-barrier.ts',
    find: 'this.#open().active + LOST_TERMS_MAX',
    replace: '0',
    breaks: 'two keys in the keyring have the same term',
    profile: 'lost-rekey',
  },
];
