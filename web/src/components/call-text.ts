/**
 * Formats an API request as a CLI command and as a curl command. Neither contains the token, which they take from the terminal's
 * environment. Pure.
 */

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
  /** Sent through standard input, so that it does not appear in the process list. */
  readonly body?: Readonly<Record<string, unknown>>;
  /** Set for a request that needs no token, such as a login. */
  readonly needsNoToken?: true;
};

const METHOD = { read: [], list: ['-X LIST'], write: ['-X POST'], delete: ['-X DELETE'] } as const;

export function callText({ origin, namespace = '' }: Target, request: ApiRequest): CallText {
  const { verb, path, body, needsNoToken } = request;
  // The here-document is safe, because no line of JSON can equal its END marker.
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
