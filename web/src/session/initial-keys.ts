/**
 * The keys that initialisation returned. They are shown until the user confirms that they are saved, whatever the cluster does
 * meanwhile.
 */
import { keysPower } from '../cluster/labels.ts';
import { createStore, type Store } from './store.ts';

export type InitialKeys = {
  /** Base64; OpenPGP messages when keys for that were given. */
  readonly keys: readonly string[];
  readonly rootToken: string;
  readonly threshold: number;
  readonly encrypted: boolean;
  readonly rootTokenEncrypted: boolean;
  /** Present when they are the recovery keys of an auto seal. */
  readonly recovery?: { readonly strict: boolean };
};

export const initialKeysStore: Store<InitialKeys | undefined> = createStore<InitialKeys | undefined>(
  undefined,
);

/** Whether initialisation is in progress. The cluster has keys a moment before this page does, and the page waits for them. */
export const initialisingStore: Store<boolean> = createStore(false);

/** Returns the name of the download. It includes the cluster's name, to tell the files of two clusters apart. */
export function keysFileName(cluster: string): string {
  const safe = cluster.replace(/[^A-Za-z0-9.-]+/g, '-').slice(0, CLUSTER_CHARS_MAX);
  const name = safe.replace(/^[.-]+|[.-]+$/g, '');
  return name === '' ? 'holdfast-keys.txt' : `holdfast-keys-${name}.txt`;
}

/** Leaves space for the rest of a file name, which has at most 255 bytes. */
const CLUSTER_CHARS_MAX = 100;

/** Says how many of the keys are needed, as the beginning of a sentence. */
export function neededText({ keys, threshold }: Pick<InitialKeys, 'keys' | 'threshold'>): string {
  if (keys.length === 1) return 'The key is needed';
  return threshold === keys.length
    ? `All ${keys.length} keys are needed`
    : `${threshold} of the ${keys.length} keys are needed`;
}

export function keyTitle({ recovery }: InitialKeys): string {
  return recovery === undefined ? 'Unseal Key' : 'Recovery Key';
}

/** Explains what recovery keys are for, and what they can do. */
export function recoveryText(keys: InitialKeys, strict: boolean): string {
  return `${neededText(keys)} to generate a root token or a DR operation token, to rekey and to migrate the seal. ${keysPower(strict)}`;
}

/** The text of the file that "Download" gives. */
export function keysText(keys: InitialKeys, cluster: string): string {
  const shares = keys.keys.map((key, at) => `${keyTitle(keys)} ${at + 1}: ${key}`);
  const purpose = keys.recovery
    ? recoveryText(keys, keys.recovery.strict)
    : `${neededText(keys)} to unseal the cluster.`;
  return [
    `Cluster: ${cluster}`,
    '',
    ...shares,
    '',
    `Initial Root Token: ${keys.rootToken}`,
    '',
    ...(keys.encrypted
      ? [
          'Each key is encrypted for its holder, who decrypts it before use:',
          `echo "<${keyTitle(keys).toLowerCase()}>" | base64 --decode | gpg --decrypt --quiet`,
          '',
        ]
      : []),
    ...(keys.rootTokenEncrypted ? ['The root token is encrypted in the same way.', ''] : []),
    `${purpose}${keys.keys.length === 1 ? '' : ' Give each to a different person.'}`,
    '',
  ].join('\n');
}
