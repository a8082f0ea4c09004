/** The commands that read or write one secret from a terminal. The token stays in the terminal's environment. Pure. */

import { shellWord } from '@holdfast/api/shell-word';
import { encodePath } from '../../api/endpoint-request.ts';
import { namespaceFlag } from '../../components/namespace-flag.ts';
import type { Mount } from './mounts.ts';

export type SecretAddress = {
  readonly origin: string;
  /** Absent or '' for the root. */
  readonly namespace?: string;
  readonly mount: Pick<Mount, 'path' | 'version'>;
  readonly path: string;
};

export type Calls = { readonly cli: string; readonly api: string };

const CURL = 'curl -H "X-Vault-Token: $VAULT_TOKEN"';

/** Returns the commands that read a secret. `version` is 0 for the current one. */
export function readCalls(secret: SecretAddress, version: number): Calls {
  const isPinned = version > 0 && secret.mount.version === 2;
  return {
    cli: `holdfast kv get ${isPinned ? `-version=${version} ` : ''}${argumentsOf(secret)}`,
    api: `${CURL} ${shellWord(urlOf(secret) + (isPinned ? `?version=${version}` : ''))}`,
  };
}

/**
 * Returns the commands that write a secret. The values go through standard input, so the process list does not show them. No line
 * of JSON can equal the END marker.
 */
export function writeCalls(secret: SecretAddress, json: string): Calls {
  const input = (body: string): string => `<<'END'\n${body}\nEND`;
  return {
    cli: `holdfast kv put ${argumentsOf(secret)} - ${input(json)}`,
    api: `${CURL} -X POST --data-binary @- ${shellWord(urlOf(secret))} ${input(secret.mount.version === 2 ? `{"data": ${json}}` : json)}`,
  };
}

function argumentsOf({ origin, namespace = '', mount, path }: SecretAddress): string {
  const words = [
    `-address=${origin}`,
    `-mount=${mount.path.slice(0, -1)}`,
    ...(path.startsWith('-') ? ['--'] : []),
    path,
  ];
  return namespaceFlag(namespace) + words.map(shellWord).join(' ');
}

function urlOf({ origin, namespace, mount, path }: SecretAddress): string {
  return `${origin}/v1/${encodePath(`${namespace ? `${namespace}/` : ''}${mount.path}${mount.version === 2 ? 'data/' : ''}${path}`)}`;
}
