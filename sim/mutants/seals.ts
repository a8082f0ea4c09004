/** Bugs in auto-unseal, and in what replication does under it. */
import type { Mutant } from '../src/mutants/mutant.ts';

const BOOTSTRAP = 'replication/skeleton/bootstrap.ts';

export const SEAL_MUTANTS: readonly Mutant[] = [
  {
    name: 'a-secondary-stages-no-wrapped-key',
    file: BOOTSTRAP,
    find: 'await putOwn(staged, sealRows);',
    replace: ';',
    breaks: 'a new secondary with an auto seal needs key holders after a restart',
    profile: 'seals',
  },
  {
    name: 'a-secondary-wraps-its-old-root-key',
    file: BOOTSTRAP,
    find: 'sealRowsFor(this.#deps.seal, rootKey, signal)',
    replace: 'sealRowsFor(this.#deps.seal, this.#deps.barrier.rootKey(), signal)',
    breaks: "the key service of a new secondary returns a key that does not open the primary's data",
    profile: 'seals',
  },
  {
    name: 'a-rotated-service-key-is-ignored',
    file: 'storage/seal/seal-health.ts',
    find: 'check.keyId !== copy.keyId',
    replace: 'false',
    breaks: 'the seal reports a complete rewrap while the root key needs a retired key version',
    profile: 'seals',
  },
  {
    name: 'a-migration-to-shamir-keeps-the-wrapped-key',
    file: 'storage/seal/rewrap.ts',
    find: 'tx.delete(WRAPPED_ROOT_KEY);',
    replace: '',
    breaks: 'a migration to Shamir never ends',
    profile: 'seals',
  },
];
