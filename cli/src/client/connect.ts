/** Builds the client from a command's flags and environment. */

import { setTimeout as sleep } from 'node:timers/promises';
import { pastedText } from '@holdfast/api/text';
import { messageOf, parseBool } from '@holdfast/api/values';
import type { Variables } from '@holdfast/server/outside/proxy';
import { variable } from '../environment.ts';
import { Failure } from '../failure.ts';
import { durationText, parseDuration } from '../flags/duration.ts';
import type { FlagValues } from '../flags/flag.ts';
import { DEFAULT_ADDRESS, type httpFlags, NOT_SET } from '../flags/standard-flags.ts';
import type { Host } from '../host.ts';
import { printWarnings } from '../output/print.ts';
import type { Terminal } from '../terminal.ts';
import { tokenStore } from '../token-store.ts';
import { parseAddresses } from './address.ts';
import { Client } from './client.ts';
import { NAMESPACE_HEADER } from './namespace.ts';
import { tlsFiles } from './tls-files.ts';

const TIMEOUT_MS = 60_000;

export type HttpFlags = FlagValues<typeof httpFlags>;

type Invocation = {
  readonly program: string;
  readonly command: string;
  /** Names of the flags on the command line. */
  readonly given: ReadonlySet<string>;
};

/** A client with the token of the environment or the token store. Throws Failure 2. */
export async function connect(
  host: Host,
  terminal: Terminal,
  flags: HttpFlags,
  invocation: Invocation,
): Promise<Client> {
  const client = await connectWithoutToken(host, terminal, flags, invocation);
  if (client.settings.token !== '') return client;
  try {
    return client.with({
      token: await tokenStore(host, client.settings.list?.text ?? addressOf(flags)).get(),
    });
  } catch (error) {
    if (error instanceof Failure) throw error;
    throw new Failure(2, `failed to get token from token helper: ${messageOf(error)}`);
  }
}

/** A client for logging in. It has no token unless the environment supplies one. */
export async function connectWithoutToken(
  host: Host,
  terminal: Terminal,
  flags: HttpFlags,
  { program, command, given }: Invocation,
): Promise<Client> {
  const { env } = host;
  warnOfDefaultAddress(host, terminal, flags);
  const addresses = parseAddresses(addressOf(flags));
  const custom = new Map([...headersOfEnvironment(host), ...flags.header]);
  const client = new Client({
    address: addresses[0],
    transport: {
      tls: tlsFiles({
        caCert: flags['ca-cert'],
        caCertBytes: variable(env, 'CACERT_BYTES') ?? '',
        caPath: flags['ca-path'],
        clientCert: flags['client-cert'],
        clientKey: flags['client-key'],
        serverName: flags['tls-server-name'],
        skipVerify: flags['tls-skip-verify'] || boolean(host, 'SKIP_VERIFY'),
      }),
      // Vault's command line does not retry unless it is told to.
      maxRetries: integerVariable(host, 'MAX_RETRIES') ?? 0,
      timeoutMs: timeout(host),
      proxyEnv: proxies(host),
      pause: (milliseconds, signal) => sleep(milliseconds, undefined, { signal }),
    },
    token: pastedText(variable(env, 'TOKEN') ?? ''),
    headers: headers(flags, custom),
    wrapTtl: flags['wrap-ttl'] === 0 ? '' : durationText(flags['wrap-ttl']),
    generate: flags['output-curl-string'] ? 'curl' : flags['output-policy'] ? 'policy' : undefined,
    followRedirects: !flags['disable-redirects'],
    program,
    warn: (warnings) => printWarnings(terminal, { warnings }),
  });
  if (addresses.length === 1) return client;
  (await import('./failover/one-server.ts')).checkCommand(addresses, command, given);
  const { AddressList } = await import('./failover/address-list.ts');
  // A gateway in front of the servers may need the custom headers, but a probe carries no token.
  const own = [...custom].filter(([name]) => !/^(?:x-vault-|authorization$)/i.test(name));
  return client.with({
    list: new AddressList(host, addresses, { transport: client.settings.transport, headers: own }),
  });
}

function addressOf(flags: HttpFlags): string {
  return flags['agent-address'] || flags.address || DEFAULT_ADDRESS;
}

function warnOfDefaultAddress(host: Host, terminal: Terminal, flags: HttpFlags): void {
  if (flags.address !== '' || flags['agent-address'] !== '') return;
  if (flags['non-interactive'] || !host.stdin.isTerminal) return;
  terminal.warn(`WARNING! VAULT_ADDR and -address unset. Defaulting to ${DEFAULT_ADDRESS}.`);
}

function headersOfEnvironment(host: Host): readonly (readonly [string, string])[] {
  try {
    const given = JSON.parse(variable(host.env, 'HEADERS') || '{}');
    const entries = Object.entries<string>(given);
    if (
      typeof given === 'object' &&
      !Array.isArray(given) &&
      entries.every(([, value]) => typeof value === 'string')
    )
      return entries;
  } catch {
    // The parser's message would quote the text, which may hold a gateway's credential.
  }
  throw new Failure(2, 'failed to read environment: VAULT_HEADERS must be a JSON object of strings');
}

function headers(
  flags: HttpFlags,
  custom: ReadonlyMap<string, string>,
): readonly (readonly [string, string])[] {
  const forbidden = [...custom.keys()].filter((name) => name.startsWith('X-Vault-'));
  if (forbidden.length > 0) {
    const text = "Header starting by 'X-Vault-' are for internal usage only";
    throw new Failure(2, `failed to setup Headers[${forbidden.join(', ')}]: ${text}`);
  }
  const namespace = flags.ns === NOT_SET ? flags.namespace : flags.ns;
  const all: (readonly [string, string])[] = [...custom];
  if (namespace !== NOT_SET && namespace !== '') {
    all.push([NAMESPACE_HEADER, `${namespace.replace(/^\/+|\/+$/g, '')}/`]);
  }
  for (const credential of flags.mfa) all.push(['X-Vault-MFA', credential]);
  if (flags['policy-override']) all.push(['X-Vault-Policy-Override', 'true']);
  return all;
}

function boolean(host: Host, name: string): boolean {
  const text = variable(host.env, name) ?? '';
  if (text === '') return false;
  const value = parseBool(text);
  if (value === undefined) throw new Failure(2, `failed to read environment: could not parse VAULT_${name}`);
  return value;
}

function integerVariable(host: Host, name: string): number | undefined {
  const text = variable(host.env, name) ?? '';
  if (text === '') return undefined;
  if (!/^\d{1,6}$/.test(text))
    throw new Failure(2, `failed to read environment: could not parse VAULT_${name}`);
  return Number(text);
}

function timeout(host: Host): number {
  const text = variable(host.env, 'CLIENT_TIMEOUT') ?? '';
  if (text === '') return TIMEOUT_MS;
  const value = parseDuration(text);
  if (value === undefined || value <= 0)
    throw new Failure(2, 'failed to read environment: could not parse "VAULT_CLIENT_TIMEOUT"');
  return value;
}

/** Returns the proxy settings. Vault's own variable wins over the usual ones, and NO_PROXY does not apply to it. */
export function proxies(host: Host): Variables {
  const own = variable(host.env, 'PROXY_ADDR') || variable(host.env, 'HTTP_PROXY');
  return { ...host.env, VAULT_PROXY_ADDR: own };
}
