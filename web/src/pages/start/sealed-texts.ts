/** The texts and actions of the sealed page, by the reason for the seal. Pure. */
import type { Seal } from '../../cluster/facts.ts';

export type SealedTexts = {
  readonly title: string;
  readonly lead: string;
  readonly keyLabel: string;
  readonly keyHelp: string;
  /** The node is waiting for its key service. Keys are accepted only to unseal it without that service. */
  readonly waits: boolean;
};

const ENCRYPTED = 'A PGP-encrypted key must first be decrypted by its holder.';
const RECOVERY_KEY = {
  keyLabel: 'Recovery key',
  keyHelp: `One of the current recovery keys. A DR secondary uses those of its primary. ${ENCRYPTED}`,
} as const;

export function sealedTexts(auto: Seal['auto']): SealedTexts {
  if (auto === undefined) {
    return {
      title: 'Unseal',
      lead: 'This node is sealed and cannot decrypt its data. Key holders enter their unseal keys here or in their own browsers.',
      keyLabel: 'Unseal key',
      keyHelp: `One of the keys from the initialization or the last rekey. ${ENCRYPTED}`,
      waits: false,
    };
  }
  switch (auto.state) {
    case 'migration':
      return {
        title: 'Migrate the seal',
        lead: `This server is configured to migrate to the ${auto.type} seal. Key holders approve the migration by entering their keys here or in their own browsers.`,
        keyLabel: 'Current key',
        keyHelp: `An unseal key or recovery key of this cluster. The same keys stay valid, as ${auto.type === 'shamir' ? 'unseal' : 'recovery'} keys. ${ENCRYPTED}`,
        waits: false,
      };
    case 'sealed-by-operator':
      return {
        title: 'Unseal',
        lead: 'An operator sealed this node. Key holders enter their recovery keys here or in their own browsers. A restart also unseals it.',
        ...RECOVERY_KEY,
        waits: false,
      };
    case 'misconfigured':
      return {
        title: 'The seal is misconfigured',
        lead: 'The configured seal does not match the stored root key. Correct the configuration and restart this server.',
        ...RECOVERY_KEY,
        waits: true,
      };
    default:
      return {
        title: 'Waiting for the key service',
        lead: `This node unseals itself as soon as its ${auto.type} seal works. It keeps retrying, and needs no restart.`,
        ...RECOVERY_KEY,
        waits: true,
      };
  }
}
