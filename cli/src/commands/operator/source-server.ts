/** The token and the TLS settings for a Vault or OpenBao server that is imported, followed by a warm standby, or exported to. */
import { pastedText } from '@holdfast/api/text';
import { type TlsFiles, tlsFiles } from '../../client/tls-files.ts';
import type { BaseCall, Call } from '../../command.ts';
import { variable } from '../../environment.ts';
import { Failure } from '../../failure.ts';
import { flags } from '../../flags/flag.ts';
import { fileCause } from '../../input/file-cause.ts';
import { askHidden } from '../../input/hidden.ts';
import { readTextFile } from '../../input/text-file.ts';

export const SOURCE_SERVER_FLAGS = flags({
  'source-token-file': {
    kind: 'string',
    nonEmpty: true,
    usage: 'File with the token for the source server, instead of VAULT_SOURCE_TOKEN.',
  },
  'source-ca-cert': {
    kind: 'string',
    env: 'SOURCE_CACERT',
    usage: 'File with the CA certificate of the source server.',
  },
  'source-client-cert': { kind: 'string', usage: 'File with a client certificate for the source server.' },
  'source-client-key': { kind: 'string', usage: 'File with the key of that certificate.' },
  'source-tls-server-name': { kind: 'string', usage: 'TLS server name of the source server.' },
});

type SourceCall = Call<typeof SOURCE_SERVER_FLAGS>;

type Server = 'source' | 'target';
type TlsFlag = 'ca-cert' | 'client-cert' | 'client-key' | 'tls-server-name';

export function sourceTls(call: SourceCall, skipVerify = false): TlsFiles {
  return tlsFor('source', call.flags, skipVerify);
}

export function tlsFor<S extends Server>(
  server: S,
  given: Readonly<Record<`${S}-${TlsFlag}`, string>>,
  skipVerify = false,
): TlsFiles {
  return tlsFiles({
    caCert: given[`${server}-ca-cert`],
    caCertBytes: '',
    caPath: '',
    clientCert: given[`${server}-client-cert`],
    clientKey: given[`${server}-client-key`],
    serverName: given[`${server}-tls-server-name`],
    skipVerify,
  });
}

export function sourceToken(call: SourceCall): Promise<string> {
  return tokenFor('source', call, call.flags['source-token-file']);
}

/** Reads a token from a file, a variable or a prompt. An argument would show in the process list. */
export async function tokenFor(
  server: Server,
  { host, nonInteractive }: BaseCall,
  file: string,
): Promise<string> {
  if (file !== '') return credentialIn(file);
  const name = server === 'source' ? 'SOURCE_TOKEN' : 'TARGET_TOKEN';
  const instead = `Set VAULT_${name}, or use -${server}-token-file.`;
  const token = variable(host.env, name);
  if (token) return pastedText(token);
  if (nonInteractive || !host.stdin.isTerminal)
    throw new Failure(1, `A token for the ${server} server is required. ${instead}`);
  const text = `Token for the ${server} server (will be hidden): `;
  return pastedText(await askHidden(host, { text, to: 'stderr', what: 'the token', instead }));
}

export function credentialIn(file: string): string {
  return pastedText(textIn(file));
}

/** Reads one credential from each line of a file. Blank lines and comments are skipped. */
export function credentialsIn(file: string): readonly string[] {
  const lines = textIn(file)
    .split(/[\r\n]+/)
    .map(pastedText);
  return lines.filter((line) => line !== '' && !line.startsWith('#'));
}

function textIn(file: string): string {
  try {
    return readTextFile(file);
  } catch (error) {
    throw new Failure(1, `Error reading ${file}: ${fileCause(error)}`);
  }
}
