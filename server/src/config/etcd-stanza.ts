/** Parses the settings and variables of `storage "etcd"`, which are Vault's. `witness "etcd"` uses the same connection settings. */

import type { Environment } from './assemble.ts';
import type { BlockReader } from './block-reader.ts';
import type { Findings, SourcePosition } from './findings.ts';

export type EtcdAddress =
  | { readonly kind: 'tcp'; readonly host: string; readonly port: number; readonly tls: boolean }
  | { readonly kind: 'unix'; readonly path: string };

/** How an etcd cluster is reached. */
export type EtcdAccess = {
  readonly members:
    | { readonly kind: 'addresses'; readonly addresses: readonly EtcdAddress[] }
    | { readonly kind: 'srv'; readonly domain: string; readonly name: string };
  /** Begins and ends with a slash. */
  readonly path: string;
  /** Whether the client URLs that the members advertise are used too. */
  readonly sync: boolean;
  readonly login: { readonly username: string; readonly password: string } | undefined;
  readonly tls: { readonly caFile: string; readonly certFile: string; readonly keyFile: string };
  readonly requestTimeoutMs: number;
};

export type EtcdConfig = EtcdAccess & {
  readonly kind: 'etcd';
  readonly type: 'etcd';
  readonly haEnabled: boolean;
  /** Whether Holdfast compacts and defragments the cluster. */
  readonly maintenance: boolean;
  /** The members' `--quota-backend-bytes`, which etcd reports only since 3.6. */
  readonly quotaBytes: number | undefined;
};

/** The parsed etcd stanza. The environment overrides it, as in Vault. */
export type EtcdStanza = Pick<EtcdConfig, 'haEnabled' | 'maintenance' | 'quotaBytes'> & {
  readonly access: AccessStanza;
};

type AccessStanza = Omit<EtcdAccess, 'members' | 'login'> & {
  readonly texts: Readonly<Record<keyof typeof VARIABLES, string>>;
};

const VARIABLES = {
  address: 'ETCD_ADDR',
  discovery_srv: 'ETCD_DISCOVERY_SRV',
  discovery_srv_name: 'ETCD_DISCOVERY_SRV_NAME',
  etcd_api: 'ETCD_API',
  username: 'ETCD_USERNAME',
  password: 'ETCD_PASSWORD',
} as const;

const DEFAULT_ADDRESS = 'http://127.0.0.1:2379';
const DEFAULT_PORT = 2379;
const REQUEST_TIMEOUT_MS = 5000;

/** Reads the settings of a `storage "etcd"` stanza. */
export function readEtcd(reader: BlockReader): EtcdStanza {
  reader.ignored('lock_timeout', 'the leader lease has a fixed duration');
  for (const name of ['max_receive_size', 'max_send_size']) {
    reader.ignored(name, "requests are split to fit etcd's default limits");
  }
  reader.ignored('max_parallel', 'requests share one connection to each member');
  return {
    access: readEtcdAccess(reader, { sync: true }),
    haEnabled: reader.bool('ha_enabled')?.value ?? false,
    maintenance: reader.bool('maintenance')?.value === true,
    quotaBytes: reader.size('quota_backend_bytes')?.value || undefined,
  };
}

/** Reads the connection settings, which the storage and the witness share. */
export function readEtcdAccess(reader: BlockReader, defaults: Pick<EtcdAccess, 'sync'>): AccessStanza {
  const text = (name: string) => reader.string(name)?.value ?? '';
  const secret = (name: string) => reader.secret(name)?.value ?? '';
  const segments = (reader.given('path')?.value ?? 'vault').split('/').filter((segment) => segment !== '');
  return {
    texts: {
      ...{ address: text('address'), etcd_api: text('etcd_api') },
      ...{ discovery_srv: text('discovery_srv'), discovery_srv_name: text('discovery_srv_name') },
      ...{ username: secret('username'), password: secret('password') },
    },
    path: `/${segments.map((segment) => `${segment}/`).join('')}`,
    sync: reader.bool('sync')?.value ?? defaults.sync,
    tls: { caFile: text('tls_ca_file'), certFile: text('tls_cert_file'), keyFile: text('tls_key_file') },
    requestTimeoutMs: reader.duration('request_timeout')?.value || REQUEST_TIMEOUT_MS,
  };
}

/** Builds the storage configuration from the stanza and the ETCD_* variables. Mistakes go to `findings`. */
export function etcdOf(
  { access, ...settings }: EtcdStanza,
  place: SourcePosition,
  environment: Environment,
  findings: Findings,
): EtcdConfig {
  const problem = (text: string) => findings.problem(place, `storage "etcd": ${text}`);
  const ha = (environment['ETCD_HA_ENABLED'] || String(settings.haEnabled)).trim();
  const haEnabled = /^(1|t|true)$/i.test(ha);
  if (!haEnabled && !/^(0|f|false)$/i.test(ha)) problem('ETCD_HA_ENABLED must be true or false');
  return {
    kind: 'etcd',
    type: 'etcd',
    ...settings,
    haEnabled,
    ...etcdAccessOf(access, environment, problem),
  };
}

/** Applies the ETCD_* variables to the connection settings and validates them. Calls `problem` for each mistake. */
export function etcdAccessOf(
  { texts, ...settings }: AccessStanza,
  environment: Environment,
  problem: (text: string) => void,
): EtcdAccess {
  const given = (name: keyof typeof VARIABLES) => (environment[VARIABLES[name]] || texts[name]).trim();
  const named = (name: keyof typeof VARIABLES) =>
    environment[VARIABLES[name]] ? VARIABLES[name] : `"${name}"`;

  if (!/^((v|etcd)?3)?$/.test(given('etcd_api'))) problem(`${named('etcd_api')} must be "v3"`);
  const [username, password] = [given('username'), given('password')];
  if ((username === '') !== (password === '')) problem('"username" and "password" must be given together');
  const { caFile, certFile, keyFile } = settings.tls;
  if ((certFile === '') !== (keyFile === ''))
    problem('"tls_cert_file" and "tls_key_file" must be given together');

  const domain = given('discovery_srv');
  if (domain !== '' && given('address') !== '')
    problem(`give either ${named('address')} or ${named('discovery_srv')}`);
  const urls = (given('address') || DEFAULT_ADDRESS).split(',').filter((url) => url.trim() !== '');
  const addresses = urls.flatMap((url) => parseEtcdUrl(url.trim()) ?? []);
  if (addresses.length < Math.max(1, urls.length)) {
    problem(
      `${named('address')} must be URLs with commas between them, such as "https://etcd.example.com:2379"`,
    );
  } else if (domain === '' && caFile + certFile !== '' && !addresses.every(usesTls)) {
    problem(`TLS files are given, so every URL in ${named('address')} must begin with "https://"`);
  }
  return {
    ...settings,
    members:
      domain === ''
        ? { kind: 'addresses', addresses }
        : { kind: 'srv', domain, name: given('discovery_srv_name') },
    login: username === '' ? undefined : { username, password },
  };
}

/** Parses the client URL of a member. Undefined if it is invalid. */
export function parseEtcdUrl(text: string): EtcdAddress | undefined {
  const path = /^unix:\/\/(.+)$/.exec(text)?.[1];
  if (path !== undefined) return { kind: 'unix', path };
  const url = URL.parse(text);
  if (url === null || !/^https?:\/\/[^/@]+\/?$/i.test(text)) return undefined;
  // URL drops a port that is the default of its scheme.
  const port = Number(/:(\d+)\/?$/.exec(text)?.[1] ?? DEFAULT_PORT);
  return { kind: 'tcp', host: url.hostname.replace(/^\[|\]$/g, ''), port, tls: url.protocol === 'https:' };
}

export function usesTls(address: EtcdAddress): boolean {
  return address.kind === 'tcp' && address.tls;
}
