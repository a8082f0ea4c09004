/**
 * The entries of Vault or OpenBao below `core/` and `sys/` that are not converted, each with its reason. One that is not listed
 * stops the restore.
 */
import type { Section } from '../../contract/converter.ts';
import { Unconvertible } from '../../source/storage.ts';

const SKIPPED: readonly (readonly [reason: string, ...entries: string[]])[] = [
  [
    'they describe the nodes of the source cluster',
    'core/cluster/local/',
    'core/leader/',
    'core/raft/tls',
    'core/raft/autopilot/state',
  ],
  [
    'they record the setup and the upgrades of the source',
    'core/cluster/feature-flags',
    'core/status/self-init',
    'core/versions/',
    'sys/activation-flags',
  ],
  [
    'they belong to the seal and the keyring, which Holdfast creates anew',
    'core/canary-keyring',
    'core/recovery-seal-config',
    'core/seal-gen-info',
    'core/seal-initialization-flag',
  ],
  [
    'they count requests, clients and usage for licensing',
    'pki-certificate-counts/',
    'sys/pki-certificate-counts/',
    'sys/billing/',
    'sys/counters/',
  ],
  ['only plugins in containers use them', 'core/plugin-runtime-catalog/'],
  ['an interrupted "operator diagnose" leaves them', 'diagnose/latency/'],
];

export const LEFT_BEHIND: readonly Section[] = [
  ...SKIPPED.flatMap(([skipped, ...all]) => all.map((entries) => ({ entries, skipped }))),
  noted(
    'sys/config/ui/custom-messages',
    'config/ui/custom-messages',
    'not restored: the UI shows no custom messages',
  ),
  unsupported('workflows/', 'workflows'),
  unsupported('external-keys/', 'keys in an HSM or a KMS'),
];

/** Builds a section that only adds a note, for entries that restrict nothing but that an operator would miss. */
export function noted(entries: string, path: string, text: string): Section {
  return { entries, convert: async (item) => item.note(path + item.name, text) };
}

function unsupported(folder: string, what: string): Section {
  return {
    entries: `sys/${folder}`,
    path: folder,
    async convert() {
      throw new Unconvertible(`Holdfast does not support ${what}`);
    },
  };
}
