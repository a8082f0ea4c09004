/** A request as commands for a terminal. The token stays in the terminal's environment. Pure. */

import { shellWord } from '@holdfast/api/shell-word';
import { encodePath } from '../api/endpoint-request.ts';
import { namespaceFlag } from './namespace-flag.ts';

export type CallText = { readonly cli: string; readonly api: string };

export type Target = {
  readonly origin: string;
  /** Absent or '' for the root. */
  readonly namespace?: string;
};

export type ApiRequest = {
  readonly verb: 'read' | 'list' | 'write' | 'delete';
  /** Below /v1/ and the namespace. */
  readonly path: string;
  /** It goes through standard input, where no list of processes shows it. */
  readonly body?: Readonly<Record<string, unknown>>;
  /** A login, for example. */
  readonly needsNoToken?: true;
};

const METHOD = { read: [], list: ['-X LIST'], write: ['-X POST'], delete: ['-X DELETE'] } as const;

export function callText({ origin, namespace = '' }: Target, request: ApiRequest): CallText {
  const { verb, path, body, needsNoToken } = request;
  // No line of JSON can end the input.
  const input = body && `<<'END'\n${JSON.stringify(body, undefined, 2)}\nEND`;
  const cli = [
    `holdfast ${verb} ${namespaceFlag(namespace)}${shellWord(`-address=${origin}`)}`,
    verb === 'write' && body === undefined && '-f',
    path.startsWith('-') && '--',
    shellWord(path),
    input && `- ${input}`,
  ];
  const api = [
    'curl',
    !needsNoToken && '-H "X-Vault-Token: $VAULT_TOKEN"',
    ...METHOD[verb],
    input && '--data-binary @-',
    shellWord(`${origin}/v1/${encodePath(namespace === '' ? path : `${namespace}/${path}`)}`),
    input,
  ];
  return { cli: cli.filter(Boolean).join(' '), api: api.filter(Boolean).join(' ') };
}
