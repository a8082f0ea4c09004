/**
 * Exports identity token keys and roles, and the OIDC provider, to Vault or OpenBao (the target). If the key or provider
 * `default` is missing, the target creates one that allows every client. So a key or provider that fails stops the export.
 */

import { CONFIG_KEY, type Config } from '../../../backends/engines/identity/oidc/config.ts';
import {
  DEFAULT_KEY_NAME,
  getNamedKey,
  KEY_FIELDS,
  KEYS,
  type KeyPair,
  type NamedKey,
} from '../../../backends/engines/identity/oidc/named-key.ts';
import {
  ALLOW_ALL,
  ASSIGNMENT_FIELDS,
  type Assignment,
  assignments,
  CLIENT_FIELDS,
  type Client,
  clients,
  DEFAULT_PROVIDER,
  PROVIDER_FIELDS,
  type Provider,
  providers,
  readEach,
  SCOPE_FIELDS,
  type Scope,
  scopes,
  type Table,
} from '../../../backends/engines/identity/oidc/provider/entries.ts';
import { type OidcRole, ROLE_FIELDS, ROLES } from '../../../backends/engines/identity/oidc/role-entry.ts';
import { fromBase64 } from '../../../base/bytes.ts';
import { namespaceId } from '../../../base/namespace.ts';
import type { Json } from '../../../model/logical/request.ts';
import type { ExportItem, ExportSection } from '../../contract/exporter.ts';
import { decisionsOf, fieldsOf, goTimeOf } from '../../contract/fields.ts';
import { Unconvertible } from '../../source/storage.ts';
import { entrySection } from '../entry-section.ts';
import { idInTarget } from './names-export.ts';
import { PROVIDER_KEYS, PUBLIC_CLIENT } from './oidc-provider.ts';
import { TOKEN_KEYS } from './oidc-tokens.ts';

export const OIDC_EXPORTS: readonly ExportSection[] = [
  { keys: CONFIG_KEY, path: 'oidc/config', export: exportConfig, ifLeftOut: 'nothing' },
  section(KEYS, 'key', writeKey, 'everything'),
  entrySection({ keys: ROLES, path: 'oidc/role/', target: TOKEN_KEYS.roles }, 'nothing', (item) =>
    fieldsOf(item.json<OidcRole>(), decisionsOf(ROLE_FIELDS)),
  ),
  section(assignments.prefix, 'assignment', writeAssignment),
  entrySection(
    { keys: scopes.prefix, path: 'oidc/scope/', target: PROVIDER_KEYS.scopes },
    'nothing',
    (item) => fieldsOf(item.json<Scope>(), decisionsOf(SCOPE_FIELDS)),
  ),
  section(clients.prefix, 'client', writeClient),
  section(providers.prefix, 'provider', writeProvider, 'everything'),
];

/**
 * Exports the defaults that Holdfast has without an entry. They replace the target's own, and the sections replace them if they
 * were changed.
 */
export async function exportOidcDefaults(item: ExportItem): Promise<void> {
  const { tx } = item;
  const [key, provider] = [
    await getNamedKey(tx, DEFAULT_KEY_NAME),
    await providers.get(tx, DEFAULT_PROVIDER),
  ];
  if (key && (await tx.get(KEYS + DEFAULT_KEY_NAME)) === undefined)
    await writeKey(item, DEFAULT_KEY_NAME, key);
  if (provider && (await tx.get(providers.prefix + DEFAULT_PROVIDER)) === undefined)
    await writeProvider(item, DEFAULT_PROVIDER, provider);
  item.put(PROVIDER_KEYS.assignments + ALLOW_ALL, { entity_ids: ['*'], group_ids: ['*'] });
}

function section<T>(
  keys: string,
  kind: string,
  write: (item: ExportItem, name: string, stored: T) => Promise<void>,
  ifLeftOut: 'nothing' | 'everything' = 'nothing',
): ExportSection {
  const path = (name: string) => `oidc/${kind}/${name}`;
  return { keys, path, export: (item) => write(item, item.name, item.json<T>()), ifLeftOut };
}

async function exportConfig(item: ExportItem): Promise<void> {
  const config = item.json<Config>();
  item.put(
    TOKEN_KEYS.config,
    fieldsOf(config, { issuer: 'issuer', first: { omitted: 'the address of this cluster' } }),
  );
  if (config.issuer === '' && config.first !== undefined)
    item.report(
      'note',
      "where no issuer is set, tokens name the target's api_addr as their issuer: set it to keep the one that services expect",
    );
  item.verify('oidc/config');
}

async function writeKey(item: ExportItem, name: string, key: NamedKey): Promise<void> {
  const current = key.pairs === undefined ? [] : [key.pairs.signing, key.pairs.next];
  const ring = [
    ...key.replaced.filter(({ expireTime }) => expireTime > item.now),
    ...current.map(({ publicKey }) => ({ publicKey, expireTime: undefined })),
  ];
  for (const { publicKey } of ring) item.put(TOKEN_KEYS.publicKeys + publicKey.kid, publicKey);
  const fields = fieldsOf(key, {
    ...decisionsOf(KEY_FIELDS),
    pairs: (pairs) => ({
      signing_key: pairs && privateJwk(item, pairs.signing),
      next_signing_key: pairs && privateJwk(item, pairs.next),
    }),
    replaced: () => ({
      key_ring: ring.map(({ publicKey, expireTime }) => ({
        key_id: publicKey.kid,
        expire_at: goTimeOf(expireTime),
      })),
    }),
    nextRotation: (time) => ({ next_rotation: goTimeOf(key.pairs ? time : item.now + key.rotationPeriodMs) }),
  });
  item.put(TOKEN_KEYS.namedKeys + name, fields);
  item.verify(`oidc/key/${name}`);
}

function privateJwk({ env }: ExportItem, { publicKey, privateKey }: KeyPair): Json {
  const der = fromBase64(privateKey);
  if (der === undefined) throw new Unconvertible('its private key is damaged: rotate it twice');
  return { ...env.crypto.keys.toJwk(der), ...publicKey };
}

async function writeAssignment(item: ExportItem, name: string, assignment: Assignment): Promise<void> {
  const inTarget = (ids: readonly string[]) => ids.map((id) => idInTarget(item, id));
  const exported = {
    ...assignment,
    entityIds: inTarget(assignment.entityIds),
    groupIds: inTarget(assignment.groupIds),
  };
  item.put(PROVIDER_KEYS.assignments + name, fieldsOf(exported, decisionsOf(ASSIGNMENT_FIELDS)));
  if (item.tx.namespace === undefined) item.verify(`oidc/assignment/${name}`);
}

async function writeClient(item: ExportItem, name: string, client: Client): Promise<void> {
  const present = await exportedAmong(item, 'assignment', assignments, client.assignments);
  const fields = fieldsOf(client, {
    id: 'client_id',
    secret: (secret) => ({ type: secret === undefined ? PUBLIC_CLIENT : 0, client_secret: secret ?? '' }),
    ...decisionsOf(CLIENT_FIELDS),
    assignments: () => ({ assignments: present }),
  });
  const flows = item.target.product === 'openbao' && { authorization_code: true, client_credentials: false };
  item.put(PROVIDER_KEYS.clients + name, {
    ...fields,
    ...flows,
    name,
    namespace_id: namespaceId(item.tx.namespace),
  });
  if (present.length === client.assignments.length) item.verify(`oidc/client/${name}`);
}

async function writeProvider(item: ExportItem, name: string, provider: Provider): Promise<void> {
  const present = await exportedAmong(item, 'scope', scopes, provider.scopes);
  const fields = fieldsOf({ ...provider, scopes: present }, decisionsOf(PROVIDER_FIELDS));
  item.put(PROVIDER_KEYS.providers + name, fields);
  if (present.length === provider.scopes.length)
    item.verify(`oidc/provider/${name}`, { except: provider.issuer === '' ? ['issuer'] : [] });
}

/** Filters `names` to those that are exported. Holdfast ignores a dangling reference, but the target fails the request. */
async function exportedAmong(
  item: ExportItem,
  kind: string,
  table: Table<unknown>,
  names: readonly string[],
): Promise<readonly string[]> {
  const found = await readEach(item.env, names, (name) => table.get(item.tx, name));
  return names.filter((name, at) => found[at] !== undefined && !item.isLeftOut(`oidc/${kind}/${name}`));
}
