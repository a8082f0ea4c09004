/**
 * Translates the part of a Vault or OpenBao UI URL that follows the mount of a secrets engine into a route of this UI. Each rule
 * pairs a pattern for Vault's path with our route. In a pattern, NAME captures one path segment. Pure.
 */

import type { Json } from '../../api/call.ts';
import { mountType } from '../../mount-types.ts';
import { fromUrl, inUrl, mountRoute, segmentInUrl } from '../../route-paths.ts';
import { transitKeysOf } from '../secrets/collections.ts';
import type { Mount } from '../secrets/mounts.ts';
import { type Rules, routeBy } from './vault-routes.ts';

/**
 * The rules for KV. Since Vault 1.15, the routes of KV version 2 are below kv/, and encode a secret's path as one segment. Links
 * written by hand may use plain slashes.
 */
const KV: Rules = [
  ['kv/(list|create|configuration)/details$', 'show/$1'],
  ['(?:kv/)?(list|create)(/.+)?', '$1$2'],
  ['kv/(.+)/directory$', 'list/$1'],
  ['kv/(.+)/metadata/(versions|diff)$', '$2/$1'],
  ['kv/(.+)/metadata(?:/edit)?$', 'metadata/$1'],
  ['kv/(.+?)/(?:details/edit|edit|patch)$', 'edit/$1'],
  ['kv/(.+?)(?:/details|/paths)?$', 'show/$1'],
  ['(?:edit-)?(show|edit|versions|diff|metadata)/(.+)', '$1/$2'],
];

const PKI: Rules = [
  ['pki/roles/create', 'new/role'],
  ['pki/roles/NAME/generate', 'new/issue/$1'],
  ['pki/roles/NAME/sign', 'new/sign/$1'],
  ['pki/issuers/(?:generate-)?(root|intermediate|import)$', 'new/$1'],
  ['pki/(role|issuer|certificate)s/NAME', '$1/$2'],
  ['pki/(roles|certificates|keys|tidy)', '$1'],
  ['show/cert/NAME', 'certificate/$1'],
  ['credentials/NAME', 'new/issue/$1'],
  ['(?:show|edit)/NAME', 'role/$1'],
];

const LDAP: Rules = [
  ['ldap/roles/static/subdirectory/NAME', 'static-roles'],
  ['ldap/roles/static/NAME', 'static-roles/show/$1'],
  ['ldap/roles/dynamic/(?!subdirectory/)NAME', 'roles/show/$1'],
  ['ldap/libraries/(?!create$|subdirectory/)NAME', 'libraries/show/$1'],
  ['ldap/(roles|libraries)(/create)?', '$1$2'],
  ['ldap/configur(?:e|ation)', 'configuration'],
];

/** Returns the route in this UI for `path`, the part of the URL after the mount, encoded as `vaultRoute` leaves it. */
export function engineRoute(
  mount: Pick<Mount, 'path' | 'type'>,
  path: string,
  query: URLSearchParams,
  acl: Json,
): string {
  const type = ALIASES[mount.type] ?? mount.type;
  const isSettings = /^configuration|^(?:kv|pki)\/configur(?:e|ation)$/.test(path);
  const page = isSettings && type === 'kv' ? undefined : routeBy(rulesOf(type, query), path);
  if (page === undefined) return ((!isSettings && mountType(type).contents) || mountRoute)(mount.path);
  const engine = `/secrets/${type}/${segmentInUrl(mount.path.slice(0, -1))}`;
  const key = type === 'transit' ? /^key\/(.+)/.exec(page)?.[1] : undefined;
  if (key !== undefined) return transitKeysOf(mount.path).route(fromUrl(key), acl);
  if (type !== 'kv') return `${engine}/${page}`;
  const version = Number(query.get('version'));
  return `${engine}/${inUrl(fromUrl(page))}${version > 0 ? `?version=${version}` : ''}`;
}

const ALIASES: Readonly<Record<string, string>> = { cubbyhole: 'kv', generic: 'kv', openldap: 'ldap' };

function rulesOf(type: string, query: URLSearchParams): Rules {
  const roles = (query.get('type') ?? query.get('roleType')) === 'static' ? 'static-roles' : 'roles';
  const action = /^(?:encrypt|decrypt|rewrap|datakey|sign|hmac|verify)$/.exec(query.get('action') ?? '')?.[0];
  const rules: Readonly<Record<string, Rules>> = {
    kv: query.has('folder') ? [['show/(.+)', 'list/$1']] : KV,
    pki: PKI,
    ldap: LDAP,
    database: [
      ['(?:(?:show|edit)/role(?:/|~2F)|credentials/)NAME', `${roles}/show/$1`],
      ['(?:show|edit)/NAME', 'connections/show/$1'],
      ['list', query.get('tab') === 'role' ? 'roles' : 'connections'],
    ],
    aws: [
      ['(?:show|edit|credentials)/NAME', 'roles/show/$1'],
      ['create', 'roles/create'],
      ['configuration', 'configuration'],
    ],
    ssh: [
      ['(?:sign|credentials)/NAME', 'role/$1'],
      ['(?:show|edit)/NAME', 'role/$1/settings'],
      ['create', 'create'],
      ['configuration', 'authority'],
    ],
    totp: [
      ['(?:show|credentials)/NAME', 'key/$1'],
      ['create', 'create'],
    ],
    transit: [
      ['(?:show|edit|actions)/NAME', action ? `use/$1/${action}` : 'key/$1'],
      ['create', 'create'],
    ],
  };
  return rules[type] ?? [];
}
