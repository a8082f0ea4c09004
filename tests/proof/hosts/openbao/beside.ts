/**
 * Sends the same requests to an OpenBao server and a Holdfast server, and reports where their responses differ.
 *
 * A request is one line: `POST auth/approle/login {"role_id":"$id"}`. It may be preceded by a value to save from the response
 * (`id=data.role_id`), a header (`X-Vault-Wrap-TTL:60`) and a token (`as:$token`; the root token by default). `$name` is a value
 * saved from the same server's responses. `shows:web` in place of a header names a client certificate.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type AnyJson, type ApiOptions, callApi, successOf } from '../../../../tools/cluster/api.ts';
import { type Cleanup, startSite } from '../../../../tools/cluster/builder.ts';
import { Daemon } from '../../../../tools/cluster/daemon.ts';
import { freePort } from '../../../../tools/cluster/ports.ts';
import { Workspace } from '../../../../tools/cluster/workspace.ts';
import { needOpenBao, needVault } from '../../../../tools/need.ts';

/** A request, with the reason if its responses may differ. A reason that is no longer needed fails the test. */
export type Compared = string | readonly [request: string, reason: string];

/** The rule for all engines: a request that would fail the same way again is the client's mistake, and gets a 4xx. */
export const BLAME = "OpenBao answers a client's mistake with 500, after which clients try again and again";

type Asked = {
  readonly method: string;
  readonly path: string;
  readonly body: unknown;
  readonly token: string;
  readonly headers: Readonly<Record<string, string>>;
  /** The client certificate for the handshake. */
  readonly shows?: ApiOptions['shows'] | undefined;
  readonly timeoutMs?: number;
};

export type Server = {
  readonly kept: Map<string, string>;
  readonly rootToken: string;
  ask(asked: Asked): Promise<{ readonly status: number; readonly json: AnyJson }>;
};

/** Client certificates, by the name that requests use. */
export type Certificates = Readonly<Record<string, NonNullable<ApiOptions['shows']>>>;

/** Each server ends a request after 90 s. */
const ANSWER_MS_MAX = 120_000;

const LINE = /^(?:(\w+)=([\w.]+) )?(?:([\w-]+):(\w+) )?(?:as:(\S*) )?([A-Z]+) (\S+)(?: (.+))?$/;

/** Compares the responses. Fails the test for every difference without a reason, and every reason without a difference. */
export async function compareResponses(
  t: Cleanup,
  requests: readonly Compared[],
  certificates: Certificates = {},
  /** Fields of `data` that only one of the two has, in addition to OTHERS. */
  others: readonly string[] = [],
): Promise<void> {
  const servers = await startBoth(t);
  const wrong: string[] = [];
  for (const compared of requests) {
    const [line, reason] = typeof compared === 'string' ? [compared, undefined] : compared;
    const [theirs, ours] = await Promise.all(
      servers.map((server) => answerTo(server, line, certificates, others)),
    );
    if ((theirs === ours) !== (reason === undefined)) {
      wrong.push(`${line}\n  OpenBao:  ${theirs}\n  Holdfast: ${ours}`);
    }
  }
  assert.deepEqual(wrong, []);
}

/** Starts one server of each kind. */
export function startBoth(t: Cleanup): Promise<readonly [openBao: Server, holdfast: Server]> {
  return Promise.all([openBao(t), holdfast(t)]);
}

async function answerTo(
  server: Server,
  line: string,
  certificates: Certificates,
  others: readonly string[],
): Promise<string> {
  const { status, json } = await send(server, line, certificates);
  for (const other of others) delete json.data?.[other];
  return `${status} ${JSON.stringify(normalize('', json))}`;
}

/** Sends one line, and saves the values that it names. */
export async function send(
  server: Server,
  line: string,
  certificates: Certificates = {},
): ReturnType<Server['ask']> {
  const [, name, member = '', header, value = '', as, method = '', path = '', body] = LINE.exec(line) ?? [];
  assert.notEqual(method, '', `no request: ${line}`);
  const filled = (text: string) => text.replace(/\$(\w+)/g, (_, kept) => server.kept.get(kept) ?? '');
  const { status, json } = await server.ask({
    method,
    path: filled(path),
    body: body === undefined ? undefined : JSON.parse(filled(body)),
    token: as === undefined ? server.rootToken : filled(as),
    headers: header === undefined || header === 'shows' ? {} : { [header]: value },
    shows: header === 'shows' ? certificates[value] : undefined,
    timeoutMs: ANSWER_MS_MAX,
  });
  if (name !== undefined) {
    const kept = member.split('.').reduce((found, key) => found?.[key], json);
    // The value may be inserted into JSON text, and PEM contains newlines.
    server.kept.set(name, String(kept).replaceAll('\n', '\\n'));
  }
  return { status, json };
}

/** Fields that only one of OpenBao and Vault has, or that differ on each call. */
const OTHERS: ReadonlySet<string> = new Set([
  'allow_wildcards_in_identity_templates',
  'callback_mode',
  'disable_automated_rotation',
  'rotation_schedule',
  'rotation_window',
  'skip_import_rotation',
  'skip_static_role_import_rotation',
  'verify_connection',
  'hybrid_public_key',
  'jwks_pairs',
  'oauth2_metadata',
  'ocsp_max_retries',
  'ocsp_this_update_max_age',
  'oidc_disable_confirmation',
  'override_allowed_server_names',
  'status',
  'token_policies_template_claims',
  'use_annotations_as_alias_metadata',
  'request_id',
  'role_cache_size',
  'mount_type',
  'running_plugin_version',
  'soft_deleted',
  'token_strictly_bind_ip',
]);

/** Numbers that depend on the time of the response. */
const MOMENTS: ReadonlySet<string> = new Set(['creation_time', 'ttl']);

/** Normalizes a response: replaces random values and the product's name with placeholders, and sorts the fields by name. */
function normalize(name: string, value: unknown): unknown {
  if (Array.isArray(value)) {
    const items = value.map((item) => normalize(name, item));
    // OpenBao puts them in no order.
    return name === 'identity_policies' ? items.sort() : items;
  }
  if (typeof value === 'object' && value !== null) {
    const isOther = (member: string) =>
      OTHERS.has(member) ||
      (member === 'rotation_period' && 'plugin_name' in value) ||
      (member === 'authority_key_id' && 'revocation_time' in value) ||
      (member === 'issuer_id' && 'signed_key' in value);
    const members = Object.entries(value).filter(([member]) => !isOther(member));
    return Object.fromEntries(
      members.sort().map(([member, inner]) => [plain(member), normalize(member, inner)]),
    );
  }
  if (typeof value === 'number' && value > 1.7e9) return 'time';
  if (typeof value !== 'string') return MOMENTS.has(name) ? 'time' : value;
  // Go wraps the errors that its handlers return. The message inside is the same.
  const text = value.replace(/^1 error occurred:\n\t\* (.*)\n\n$/s, '$1').replaceAll('OpenBao', 'Vault');
  if (/^\d{4}-\d\d-\d\dT.*Z$/.test(text) && !text.startsWith('0001')) return 'time';
  if (/^(?:hvs\.|s\.)?[A-Za-z0-9]{24}$/.test(text)) return 'token';
  if (name === 'client_id' && /^[A-Za-z0-9]{26}$/.test(text)) return 'client id';
  if (name === 'password') return `${text.length} characters`;
  if (/^(?:v-|database\/creds\/)/.test(text)) return text.replace(/^v-(?:root|token)|\w{10,}/g, '...');
  const [, sealed] = /^(vault:v\d+:)[\w+/=-]+$/.exec(text) ?? [];
  if (sealed !== undefined) return `${sealed}...`;
  const [, label] = /^-----BEGIN ([A-Z0-9 ]+)-----\n.+-----\n?$/s.exec(text) ?? [];
  if (label !== undefined) return label + (text.endsWith('\n') ? ' and a line end' : '');
  if (/^[A-Za-z0-9+/]{43}=$/.test(text)) return '32 bytes';
  if (/^eyJ[\w-]+\.[\w-]+\.[\w-]+$/.test(text)) return 'JWT';
  if (name === 'serial_number' && /^[0-9a-f]{8,16}$/.test(text)) return 'serial of SSH';
  if (text.startsWith('iVBORw0KGgo')) return `PNG ${text.slice(21, 32)}`;
  if (/^[nxy]$/.test(name)) return 'part of a key';
  if (/^(?:hvb|b)\.[\w-]{80,}$/.test(text)) return 'batch token';
  return plain(text);
}

/** Removes what each server generates for itself: IDs, accessors, default names, and its listen address. */
function plain(text: string): string {
  return text
    .replace(/[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}/g, 'uuid')
    .replace(/\b[0-9a-f]{2}(?::[0-9a-f]{2}){17,19}\b/g, 'serial')
    .replace(/\b(auth_[a-z]+)_[0-9a-f]{8}\b/g, '$1')
    .replace(/ AAAA\S+|(?<=&secret=)[A-Z2-7]+|(?<=^ssh\/creds\/.+\/)\w+$/, (random) => `(${random.length})`)
    .replace(/^(entity|group)_[0-9a-f]{8}(?:\.root)?$/, '$1')
    .replace(/^https?:\/\/127\.[\d.]+:\d+/, 'address');
}

async function holdfast(t: Cleanup): Promise<Server> {
  const site = await startSite(t, 'beside');
  return {
    kept: new Map(),
    rootToken: site.rootToken,
    ask: ({ method, path, body, shows, ...options }) =>
      site.call(method, path, body, { ...options, ...(shows && { shows }) }),
  };
}

/** `storage` is the stanza of a configuration; in memory when absent. */
export function openBao(t: Cleanup, storage?: (folder: string) => string): ReturnType<typeof devServer> {
  return devServer(t, needOpenBao(), storage);
}

/** `config` is the text of a configuration file. */
export function vaultServer(
  t: Cleanup,
  config?: string,
  program = needVault(),
): ReturnType<typeof devServer> {
  return devServer(t, program, config === undefined ? undefined : () => config);
}

/** A development server. OpenBao and Vault take the same flags. */
export async function devServer(t: Cleanup, program: string, storage?: (folder: string) => string) {
  const workspace = new Workspace(t, 'peer');
  const { folder } = workspace;
  const host = `127.0.0.1:${await freePort()}`;
  const target = { address: `https://${host}`, caFile: join(folder, 'vault-ca.pem') };
  const command = [
    ...[program, 'server', '-dev-tls', `-dev-tls-cert-dir=${folder}`],
    ...['-dev-root-token-id=root', `-dev-listen-address=${host}`],
    ...(storage === undefined ? [] : [`-config=${workspace.write('bao.hcl', storage(folder))}`]),
  ];
  const env = { HOME: folder, AWS_EC2_METADATA_DISABLED: 'true' };
  await new Daemon(workspace, command, { env }).start(
    async () =>
      // The client keeps what it first reads of the file.
      readFileSync(target.caFile, 'utf8').includes('END CERTIFICATE') &&
      (await callApi(target, 'GET', 'sys/health')).status === 200,
  );
  return {
    ...target,
    kept: new Map<string, string>(),
    rootToken: 'root',
    ask: ({ method, path, body, shows, ...options }: Asked) =>
      callApi({ ...target, ...options, ...(shows && { shows }) }, method, path, body),
    must: async (method: string, path: string, body?: object): Promise<AnyJson> =>
      successOf(`${method} ${path}`, await callApi({ ...target, token: 'root' }, method, path, body)),
  };
}
