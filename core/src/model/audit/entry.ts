/**
 * The lines of an audit log, in the JSON form Vault's documentation shows. A request line is written before the request has an
 * effect, a response line before the client gets its response. The "head" of a line is its `auth` and `request` fields, which the
 * response line reuses if they have not changed. Values are hashed unless the device is `raw` (`log_raw`). Each
 * field that a caller can make large is cut off at a limit.
 */

import { isObject } from '@holdfast/api/values';
import { tryText } from '../../base/bytes.ts';
import { isUuid } from '../../base/ids.ts';
import { quoted } from '../../base/json-text.ts';
import { type Namespace, namespaceId, namespacePath } from '../../base/namespace.ts';
import type { Steps } from '../../base/pace.ts';
import type { RecentlyUsed } from '../../base/recently-used.ts';
import { errorList } from '../../base/refusal.ts';
import { rfc3339 } from '../../base/time.ts';
import { isFirstLogin, tokenOfBlock } from '../logical/auth-block.ts';
import type { Caller } from '../logical/context.ts';
import type { AuthBlock, Request, Response } from '../logical/request.ts';
import { snapshotUseOf } from '../logical/snapshot-use.ts';
import { type MountEntry, mountRequestPath, publicType } from '../mounts/mount.ts';
import { innerToken, isLongToken } from '../tokens/imported/long-token.ts';
import type { TokenEntry } from '../tokens/token.ts';
import { SERVICE_PREFIX } from '../tokens/token-text.ts';
import { type AuditRecord, isAuthorized, type LineHead } from './broker.ts';
import { FIELD_LENGTH_MAX, field, jsonField, objectField } from './fields.ts';
import type { AuditedHeaders } from './headers.ts';
import { CUT, type Hashing, hashedJson, NAME_LENGTH_MAX, quotedWithin } from './hmac.ts';
import type { LineOptions } from './options.ts';

/** How one device shows values. */
export type LineStyle = LineOptions &
  Hashing & {
    readonly headers: AuditedHeaders;
    /** A cache by token ID, limited in bytes. It is dropped with the device, and so at a seal too. */
    readonly tokens?: RecentlyUsed<TokenFields>;
    readonly mounts?: WeakMap<MountEntry, MountFields>;
  };

type MountFields = Readonly<Record<'request' | 'response', string>>;

/** The fields of a line that depend only on the caller's token and on the names of `all` its policies. */
type TokenFields = { readonly token: TokenEntry; readonly all: readonly string[] } & Readonly<
  Record<
    'clientId' | 'clientToken' | 'clientTokenAccessor' | 'names' | 'policies' | 'facts' | 'issueTime',
    string
  >
>;

/** Memory of `TokenFields`, besides the strings of their token. */
const TOKEN_OVERHEAD_BYTES = 900;

/** The length of the data of a request, and of its response. Anybody can send a request that no policy has granted. */
const DATA_LENGTH_MAX = { authorized: 512 * 1024, other: 16 * 1024 } as const;

type Fields = Readonly<Record<string, unknown>>;

/** Builds one line, without its line break. `now` is ms since 1970. */
export function* auditLine(
  type: 'request' | 'response',
  record: AuditRecord,
  style: LineStyle,
  now: number,
): Steps<string> {
  const known = knownHead(record, style, now);
  const head = known?.text ?? (yield* headFields(record, style, now));
  if (known === undefined) record.heads?.push({ style, record, now, text: head });
  const response = type === 'response' ? yield* responseField(record, style) : '';
  const error = errorOf(record);
  const end =
    jsonField('error', error && quotedWithin(error, NAME_LENGTH_MAX)) + field('deferred', record.isDeferred);
  return `{"time":"${rfc3339(now)}","type":"${type}"${head}${response}${end}}`;
}

/** Returns the head of an earlier line of the request, if it is valid for this line too. */
export function knownHead(record: AuditRecord, style: LineStyle, now: number): LineHead | undefined {
  return record.heads?.find((head) => head.style === style && isSameHead(head, record, now));
}

/**
 * Whether a cached head is still valid. A request that ran again may have found another caller, and a login names its token only
 * in the second line.
 */
function isSameHead({ record: before, now: then }: LineHead, record: AuditRecord, now: number): boolean {
  const { caller } = record;
  if (before.caller !== caller || before.allowed !== record.allowed) return false;
  if (before.operation !== record.operation) return false;
  return caller === undefined
    ? before.granted === record.granted
    : ttlOf(caller, then) === ttlOf(caller, now);
}

/** The line that a new device must accept before it is used. */
export function testLine(id: string, now: number): string {
  return JSON.stringify(ownEntry(id, now, { path: 'sys/audit/test' }));
}

/** The line that counts refused requests which have no lines of their own. */
export function omissionLine(id: string, now: number, data: Fields): string {
  return JSON.stringify({ ...ownEntry(id, now, { path: 'sys/audit/omitted', data }), omitted: true });
}

function ownEntry(id: string, now: number, request: Fields): Fields {
  return {
    time: rfc3339(now),
    type: 'request',
    auth: { token_type: 'default' },
    request: { id, operation: 'update', namespace: { id: 'root' }, ...request },
  };
}

/**
 * Returns why a request was refused, in words that contain nothing from the caller. The message that the client gets may repeat
 * its input, and is hashed in the response's data.
 */
function errorOf({ errors = [], status = 500 }: AuditRecord): string {
  const known = CLASSES.get(status);
  if (errors.length === 0 || known === undefined) return errors.join('; ');
  return errors.includes(BAD_LOGIN) ? 'invalid credentials' : errorList([known]);
}

const BAD_LOGIN = 'invalid username or password';

/** Error classes by status. The messages of other statuses are constant. */
const CLASSES: ReadonlyMap<number, string> = new Map([
  [400, 'invalid request'],
  [404, 'unsupported path'],
  [405, 'unsupported operation'],
  [413, 'invalid request'],
]);

const RECOVERY = 'sys/recovery/recover';
/** These fields say what was recovered, as the path of any other write does. */
const OF_RECOVERY: readonly string[] = ['snapshot_id', 'path', 'to', 'dry_run'];

/** Builds the fields `auth` and `request`. */
function* headFields(record: AuditRecord, style: LineStyle, now: number): Steps<string> {
  const { request, caller, mount } = record;
  const known = caller && tokenFields(caller, record, style);
  const auth = known && caller ? callerAuth(caller, known, record, now) : loginAuth(record, style);
  // As in Vault, `auth` has a long token as it was sent, and `request` the token inside.
  const sent = caller && request.token ? innerToken(request.token) : request.token;
  const isCallers = known !== undefined && caller?.tokenText === sent;
  const tuned = mount?.config.auditNonHmacRequestKeys ?? [];
  const clear = request.path === RECOVERY ? [...OF_RECOVERY, ...tuned] : tuned;
  const data = yield* hashedJson(requestData(request), {
    hashing: style.raw ? undefined : style,
    lengthMax: DATA_LENGTH_MAX[isAuthorized(record) ? 'authorized' : 'other'],
    clear,
    shown: [],
    numbers: () => true,
  });
  const use = snapshotUseOf(request);
  const asked =
    (known?.clientId ?? '') +
    field('operation', use?.kind === 'recover' ? use.kind : (record.operation ?? request.operation)) +
    mountFields(record, style).request +
    (isCallers ? known.clientToken : field('client_token', secret(sent, style))) +
    (known?.clientTokenAccessor ?? '') +
    jsonField('namespace', request.namespace ? JSON.stringify(request.namespace) : '{"id":"root"}') +
    field('path', request.path) +
    field('request_uri', requestUri(namespacePath(request.namespace) + request.path)) +
    jsonField('data', data) +
    field('snapshot_id', use && use.kind !== 'malformed' && isUuid(use.id) && use.id) +
    field('recover_source_path', use?.kind === 'recover' && use.sourcePath) +
    field('drill_id', record.drillId) +
    field('replication_cluster', request.forwarded?.secondaryId) +
    field('remote_address', request.remoteAddress) +
    field('remote_port', request.remotePort) +
    field('client_certificate_serial_number', request.clientCertificateSerial) +
    field('wrap_ttl', Math.trunc((request.wrapTtlMs ?? 0) / 1000)) +
    objectField('headers', shownHeaders(request, style));
  return objectField('auth', auth) + objectField('request', field('id', request.id), asked);
}

/** The `auth` field of a request without a caller: the token that the login created, once there is one. */
function loginAuth(record: AuditRecord, style: LineStyle): string {
  const { granted } = record;
  if (granted === undefined) return policyResults(record) + field('token_type', 'default');
  return grantedAuth(granted, style) + field('entity_created', isFirstLogin(granted)) + policyResults(record);
}

function policyResults({ caller, allowed, asked, operation, request }: AuditRecord): string {
  if (allowed === undefined) return '';
  // The tasks of a recovery were granted with the request that started it.
  const granted = request.path === RECOVERY ? request.operation : (operation ?? request.operation);
  const accessRequest = { path: request.path, ...asked, operation: granted };
  const policies = allowed ? (caller?.acl.grantingPolicies(accessRequest) ?? []) : [];
  let granting = '';
  for (const { name, namespace } of policies) {
    const isFull = granting.length > FIELD_LENGTH_MAX;
    granting += `,${grantingPolicy(isFull ? CUT : name, namespace ?? caller?.token.namespace)}`;
    if (isFull) break;
  }
  const more = jsonField('granting_policies', granting && `[${granting.slice(1)}]`);
  return jsonField('policy_results', `{"allowed":${allowed}${more}}`);
}

function grantingPolicy(name: string, namespace: Namespace | undefined): string {
  const where = `"namespace_id":"${namespaceId(namespace)}"${field('namespace_path', namespace?.path)}`;
  return `{"name":${quoted(name)},${where},"type":"acl"}`;
}

/** Builds three hashes and a dozen fields, which are the same in every line of a token until its entry or its rights change. */
function tokenFields(
  { token, tokenText, policies: all }: Caller,
  record: AuditRecord,
  style: LineStyle,
): TokenFields {
  // The ID of a service token identifies one short token string. A raw line contains that string itself, which must not be
  // cached.
  const kept =
    tokenText.startsWith(SERVICE_PREFIX) && !isLongToken(tokenText) && !style.raw ? style.tokens : undefined;
  const known = kept?.get(token.id);
  if (known?.token === token && known.all === all) return known;
  const shownAccessor = accessor(token.accessor, style);
  const built = {
    token,
    all,
    clientId: field('client_id', record.clientId?.()),
    clientToken: field('client_token', secret(tokenText, style)),
    clientTokenAccessor: field('client_token_accessor', shownAccessor),
    names: [field('accessor', shownAccessor), field('display_name', token.displayName)].join(''),
    policies: policyFields(all, token),
    facts: [
      field('metadata', token.metadata),
      field('remaining_uses', token.numUses),
      field('entity_id', token.entityId),
      field('token_type', token.type),
    ].join(''),
    issueTime: field('token_issue_time', rfc3339(token.creationTime)),
  };
  // The size counts the token itself, and its strings once more in the fields.
  kept?.set(
    token.id,
    built,
    TOKEN_OVERHEAD_BYTES + 2 * (JSON.stringify(token).length + built.policies.length),
  );
  return built;
}

function policyFields(all: readonly string[], token: TokenEntry): string {
  const own = new Set(token.policies);
  const inherited = all.filter((policy) => !own.has(policy));
  return [
    field('policies', all),
    field('token_policies', token.policies),
    field('identity_policies', inherited),
  ].join('');
}

function callerAuth(caller: Caller, known: TokenFields, record: AuditRecord, now: number): string {
  return (
    known.clientToken +
    known.names +
    known.policies +
    externalPolicies(caller) +
    policyResults(record) +
    known.facts +
    field('token_ttl', ttlOf(caller, now)) +
    known.issueTime
  );
}

function externalPolicies({ memberships }: Caller): string {
  if (memberships === undefined) return '';
  const byNamespace = memberships
    .filter(({ policies }) => policies.length > 0)
    .map(({ namespace, policies }) => [namespaceId(namespace), policies]);
  return field('external_namespace_policies', Object.fromEntries(byNamespace));
}

/** The token's remaining TTL in seconds. */
function ttlOf({ token }: Caller, now: number): number {
  return token.expireTime === undefined ? 0 : Math.max(1, Math.trunc((token.expireTime - now) / 1000));
}

/** Returns the request URI without the query, whose values are hashed as part of the data. */
function requestUri(path: string): string {
  if (/^[\w/.-]*$/.test(path)) return `/v1/${path}`;
  return `/v1/${encodeURI(path).replaceAll('?', '%3F').replaceAll('#', '%23')}`;
}

/** Builds the fields that describe the mount. Vault has the version under one name in requests and under another in responses. */
function mountFields({ mount, running }: AuditRecord, { mounts }: LineStyle): MountFields {
  if (mount === undefined) return { request: '', response: '' };
  const known = mounts?.get(mount);
  if (known !== undefined) return known;
  const fieldsWith = (version: string): string =>
    [
      field('mount_point', mountRequestPath(mount)),
      field('mount_type', publicType(mount)),
      field('mount_accessor', mount.accessor),
      field(version, mount.plugin ? running?.version : mount.runningVersion),
      field('mount_running_sha256', running?.sha256),
      field('mount_class', mount.table === 'auth' ? 'auth' : 'secret'),
      field('mount_is_external_plugin', mount.plugin && true),
    ].join('');
  const built = {
    request: fieldsWith('mount_running_version'),
    response: fieldsWith('mount_running_plugin_version'),
  };
  // A pin or a registration changes the version without changing the mount.
  if (!mount.plugin) mounts?.set(mount, built);
  return built;
}

/** Body and query together, the way Vault treats both as data of the request. */
function requestData(request: Request): Fields {
  const asked = Object.entries(request.query);
  if (asked.length === 0) return request.body;
  const data: Record<string, unknown> = Object.create(null);
  for (const [name, values] of asked) data[name] = values.length === 1 ? values[0] : values;
  return Object.assign(data, request.body);
}

function shownHeaders(request: Request, style: LineStyle): string {
  let fieldsWith = '';
  for (const name of Object.keys(style.headers)) {
    const value = request.headers[name];
    if (value === undefined) continue;
    fieldsWith += `,${quoted(name)}:[${quotedWithin(style.headers[name]?.hmac ? style.hmac(value) : value, NAME_LENGTH_MAX)}]`;
  }
  return fieldsWith;
}

function* responseField(record: AuditRecord, style: LineStyle): Steps<string> {
  const { response, mount, request } = record;
  const envelope = record.envelope ?? {};
  const { auth, warnings = response?.warnings } = envelope;
  const errors = record.errors ?? [];
  const data = errors.length > 0 ? { error: errors.join('; ') } : responseData(response, envelope);
  const elided = style.elideListResponses && request.operation === 'list' ? elide(data) : data;
  const rules = {
    hashing: style.raw ? undefined : style,
    // Only the holder of a wrapping token gets an unwrapped response.
    lengthMax: DATA_LENGTH_MAX[isAuthorized(record) || response?.envelope ? 'authorized' : 'other'],
    clear: mount?.config.auditNonHmacResponseKeys ?? [],
    shown: mount?.type === 'token' || mount?.type === 'system' ? SHOWN_TIMES : [],
    numbers: clientDataFields(record),
  };
  const responseFields =
    // The value is an auth block of this server, or one that was read back from a wrapping token.
    objectField('auth', isObject(auth) ? grantedAuth(auth as AuthBlock, style) : '') +
    objectField('secret', field('lease_id', envelope['lease_id'])) +
    jsonField('data', yield* hashedJson(elided, rules)) +
    field('warnings', Array.isArray(warnings) && warnings) +
    objectField('wrap_info', wrapInfo(envelope['wrap_info'], style)) +
    field('headers', responseHeaders(record, style));
  return objectField('response', mountFields(record, style).response, responseFields);
}

/** The response headers to log. Those of a plugin may hold a credential, as a cookie or a redirect does. */
function responseHeaders({ response, mount }: AuditRecord, style: LineStyle): Response['headers'] {
  const headers = response?.headers;
  if (headers === undefined || mount?.plugin === undefined || style.raw) return headers;
  return Object.fromEntries(Object.entries(headers).map(([name, value]) => [name, style.hmac(value)]));
}

function responseData(response: Response | undefined, envelope: Fields): Fields {
  if (isObject(envelope['data'])) return envelope['data'];
  if (response?.raw !== undefined) {
    const { contentType, bytes } = response.raw;
    return {
      http_content_type: contentType,
      http_raw_body: asText(bytes),
      http_status_code: response.status ?? 200,
    };
  }
  if (response?.bare === undefined) return {};
  return isObject(response.bare) ? response.bare : { items: response.bare };
}

/** A longer body, such as a table of 100,000 mounts, is shown by its length: hashing it would hold up other requests. */
const RAW_BODY_BYTES_MAX: number = 1024 * 1024;

function asText(bytes: Uint8Array): string {
  return (bytes.length > RAW_BODY_BYTES_MAX ? undefined : tryText(bytes)) ?? `${bytes.length} bytes`;
}

/** Replaces the names in a LIST response with their count: they may be many, and may be sensitive. */
function elide(data: Fields): Fields {
  const { keys, key_info: info } = data;
  return {
    ...data,
    ...(Array.isArray(keys) && { keys: keys.length }),
    ...(isObject(info) && { key_info: Object.keys(info).length }),
  };
}

function grantedAuth(auth: AuthBlock, style: LineStyle): string {
  const token = tokenOfBlock(auth);
  return (
    field('client_token', secret(auth.client_token, style)) +
    field('accessor', accessor(auth.accessor, style)) +
    field('display_name', token?.displayName) +
    field('policies', auth.policies) +
    field('token_policies', auth.token_policies) +
    field('identity_policies', auth.identity_policies) +
    field('metadata', auth.metadata) +
    field('num_uses', auth.num_uses) +
    field('entity_id', auth.entity_id) +
    field('token_type', auth.token_type) +
    field('token_ttl', auth.lease_duration) +
    // Vault has this field only for renewed tokens.
    field('token_issue_time', token?.lastRenewalTime !== undefined && rfc3339(token.creationTime))
  );
}

function wrapInfo(info: unknown, style: LineStyle): string {
  if (!isObject(info)) return '';
  return (
    field('ttl', info['ttl']) +
    field('token', secret(info['token'], style)) +
    field('accessor', accessor(info['accessor'], style)) +
    field('creation_time', info['creation_time']) +
    field('creation_path', info['creation_path']) +
    field('wrapped_accessor', accessor(info['wrapped_accessor'], style))
  );
}

/** Returns a test for the response fields that hold data which a client stored. In those, a number may be a secret. */
function clientDataFields({ mount, request, response }: AuditRecord): (fieldName: string) => boolean {
  // An unwrapped response may be that of any endpoint.
  if (response?.envelope !== undefined) return () => true;
  if (request.operation === 'list') return () => false;
  if (mount?.plugin !== undefined) return () => true;
  switch (mount?.type) {
    case 'kv':
      return mount.options?.['version'] === '2' ? (fieldName) => fieldName === 'data' : () => true;
    case 'generic':
    case 'cubbyhole':
      return () => true;
    default:
      return () => false;
  }
}

/** Times that Vault shows in clear: those of tokens, leases and the machine, which this server set itself. */
const SHOWN_TIMES = ['issue_time', 'expire_time', 'last_renewal', 'timestamp'] as const;

/** Hashes a string, unless the line is raw. Returns '' for any other value. */
function secret(value: unknown, style: LineStyle): string {
  if (typeof value !== 'string') return '';
  return style.raw || value === '' ? value : style.hmac(value);
}

function accessor(value: unknown, style: LineStyle): string {
  return typeof value === 'string' && !style.hmacAccessor ? value : secret(value, style);
}
