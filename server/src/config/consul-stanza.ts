/** Parses `service_registration "consul"`. As in Vault, its settings override the CONSUL_* environment variables. */
import type { SecureVersion } from 'node:tls';
import { isObject, parseBool } from '@holdfast/api/values';
import { tryParseJson } from '@holdfast/core/base/json';
import type { Environment } from './assemble.ts';
import type { BlockReader } from './block-reader.ts';

/** How to reach the local agent. An unset string is ''. */
export type ConsulAgent = {
  /** May end in a path prefix, as behind a reverse proxy. */
  readonly url: string;
  readonly socketPath: string | undefined;
  readonly token: string;
  /** Read for each request, like the TLS files. */
  readonly tokenFile: string;
  /** `user:password`, for a proxy in front of the agent. */
  readonly basicAuth: string;
  /** Consul Enterprise only. */
  readonly namespace: string;
  readonly partition: string;
  /** A file, or the folder of CONSUL_CAPATH. */
  readonly caFile: string;
  readonly certFile: string;
  readonly keyFile: string;
  readonly serverName: string;
  readonly minVersion: SecureVersion;
  readonly skipVerify: boolean;
};

export type ConsulConfig = {
  readonly type: 'consul';
  readonly agent: ConsulAgent;
  readonly id: string;
  readonly name: string;
  /** '' means the address of the agent's node. */
  readonly address: string;
  readonly port: number;
  readonly tags: readonly string[];
  readonly meta: Readonly<Record<string, string>>;
  readonly checkTtlMs: number;
};

export type ConsulStanza = NonNullable<ReturnType<typeof readConsul>>;

const AGENT_ADDRESS = '127.0.0.1:8500';
const CHECK_TTL_MS = 5000;
/** Vault refuses less. */
const CHECK_TTL_MS_MIN = 200;
const DNS_NAME = /^[a-z\d](?:[a-z\d-]*[a-z\d])?(?:\.[a-z\d](?:[a-z\d-]*[a-z\d])?)*$/i;

/** Reads the stanza's settings. Returns undefined if `disable_registration` is set. */
export function readConsul(reader: BlockReader) {
  const text = (name: string) => reader.given(name)?.value.trim();
  const stanza = {
    type: 'consul',
    address: text('address'),
    scheme: reader.choice('scheme', ['http', 'https', ''])?.value,
    token: reader.secret('token')?.value.trim(),
    name: text('service') ?? 'vault',
    serviceAddress: reader.string('service_address')?.value.trim(),
    tags: reader.list('service_tags')?.value ?? [],
    meta: readMeta(reader),
    checkTtlMs: reader.duration('check_timeout')?.value ?? CHECK_TTL_MS,
    caFile: text('tls_ca_file'),
    certFile: text('tls_cert_file'),
    keyFile: text('tls_key_file'),
    minVersion: reader.choice('tls_min_version', ['tls10', 'tls11', 'tls12', 'tls13', ''])?.value,
    skipVerify: reader.bool('tls_skip_verify')?.value,
  } as const;
  return reader.bool('disable_registration')?.value ? undefined : stanza;
}

/**
 * Builds the registration from the stanza, the API address and the CONSUL_* variables. Returns `mistake`, the end of an error
 * message, if they are invalid.
 */
export function consulOf(
  stanza: ConsulStanza,
  apiAddr: string,
  environment: Environment,
): ConsulConfig | { readonly mistake: string } {
  const { name, meta, checkTtlMs } = stanza;
  const agent = agentOf(stanza, environment);
  const api = URL.parse(apiAddr);
  if (agent === undefined)
    return { mistake: 'needs an "address" such as "127.0.0.1:8500" or "unix:///run/consul.sock"' };
  if ((agent.certFile === '') !== (agent.keyFile === '')) {
    return { mistake: 'needs both "tls_cert_file" and "tls_key_file", or neither' };
  }
  if (api === null) return { mistake: 'needs "api_addr", the address that it registers' };
  if (!DNS_NAME.test(name)) return { mistake: 'needs a "service" of letters, digits and dashes' };
  if (meta === undefined) return { mistake: 'needs a "service_meta" that maps names to strings' };
  if (checkTtlMs < CHECK_TTL_MS_MIN)
    return { mistake: `needs a "check_timeout" of at least ${CHECK_TTL_MS_MIN}ms` };
  const host = api.hostname.replace(/^\[|\]$/g, '');
  const port = Number(api.port || (api.protocol === 'https:' ? 443 : 80));
  return {
    ...{ type: 'consul', agent, name, port, meta, checkTtlMs },
    id: `${name}:${host}:${port}`,
    address: stanza.serviceAddress ?? host,
    tags: [...new Set(stanza.tags)].sort(),
  };
}

/** A map, or a string with a JSON object. Undefined when it is neither. */
function readMeta(reader: BlockReader): Readonly<Record<string, string>> | undefined {
  const given = reader.plain('service_meta') || {};
  const meta = typeof given === 'string' ? tryParseJson(given) : given;
  if (!isObject(meta) || Object.values(meta).some((value) => typeof value === 'object')) return undefined;
  return Object.fromEntries(Object.entries(meta).map(([name, value]) => [name, String(value)]));
}

function agentOf(stanza: ConsulStanza, environment: Environment): ConsulAgent | undefined {
  const variable = (name: string) => environment[`CONSUL_${name}`]?.trim() ?? '';
  const address = stanza.address ?? (variable('HTTP_ADDR') || AGENT_ADDRESS);
  const [, written, rest = ''] = /^(?:(\w+):\/\/)?(.*)$/s.exec(address) ?? [];
  const socketPath = written === 'unix' ? rest : undefined;
  // Use TLS if either source asks for it, so that the token is never sent in the clear by mistake.
  const isSecure =
    [written, stanza.scheme].includes('https') || (!stanza.scheme && parseBool(variable('HTTP_SSL')));
  const url = URL.parse(
    socketPath === undefined ? `${isSecure ? 'https' : 'http'}://${rest}` : 'http://localhost',
  );
  if (url === null || rest === '' || ![undefined, 'http', 'https', 'unix'].includes(written))
    return undefined;
  if (url.username + url.password !== '') return undefined;
  return {
    url: url.origin + url.pathname.replace(/\/+$/, ''),
    socketPath,
    token: stanza.token ?? variable('HTTP_TOKEN'),
    tokenFile: stanza.token === undefined ? variable('HTTP_TOKEN_FILE') : '',
    basicAuth: variable('HTTP_AUTH'),
    namespace: variable('NAMESPACE'),
    partition: variable('PARTITION'),
    caFile: (stanza.caFile ?? variable('CACERT')) || variable('CAPATH'),
    certFile: stanza.certFile ?? variable('CLIENT_CERT'),
    keyFile: stanza.keyFile ?? variable('CLIENT_KEY'),
    serverName: variable('TLS_SERVER_NAME'),
    minVersion: stanza.minVersion === 'tls13' ? 'TLSv1.3' : 'TLSv1.2',
    skipVerify: stanza.skipVerify ?? parseBool(variable('HTTP_SSL_VERIFY')) === false,
  };
}
