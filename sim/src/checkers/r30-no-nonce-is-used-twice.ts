import type { Invariant } from './checker.ts';

const USE_ENTRY = 1;
/** use | term and version | barrier id | name */
const NAME_AT = 1 + 5 + 16;

export const R30: Invariant = {
  id: 'R30',
  sentence: 'No key encrypts twice with one nonce, and clusters that diverge write under different keys.',
  watch: (world) => {
    const seals = new Map<string, string | undefined>();
    const writers = new Map<string, string>();
    return {
      sealed(machine, key, nonce, aad, plaintext) {
        const seal = `${key}/${nonce}`;
        // The sealing key of the shares has a nonce derived from its plaintext. Repeating both yields the same ciphertext.
        const message = aad.length === 0 ? Buffer.from(plaintext).toString('hex') : undefined;
        if (seals.has(seal) && (message === undefined || message !== seals.get(seal)))
          world.violate('R30', `${machine.name} used a nonce twice`);
        seals.set(seal, message);
        if (aad[0] !== USE_ENTRY || !isReplicated(aad.subarray(NAME_AT))) return;
        const writer = writers.get(key);
        if (writer === undefined) writers.set(key, machine.name);
        else if (writer !== machine.name) {
          world.violate('R30', `${machine.name} encrypts entries under a key of ${writer}`);
        }
      },
    };
  },
};

/** Boxes that are sealed to a public key have the same prefix, but what follows it is not a name. */
function isReplicated(name: Uint8Array): boolean {
  const begin = String.fromCharCode(...name.subarray(0, 7));
  return begin === 'shared/' || begin.startsWith('local/');
}
