/** The roles, keys and users of each type of mount: what a token can do with them, and on which pages. Pure. */

import { HASHES } from '@holdfast/api/endpoints/sys-tools';
import type { Json } from '../../api/call.ts';
import { grantedNames, isPattern, type Use, usesOf, viewing } from '../../api/granted-names.ts';
import { ANY_SEGMENT, ANY_SUFFIX, type Area, grantsBelow, listing, reaches } from '../../api/reach.ts';
import { mountType } from '../../mount-types.ts';
import {
  authMountRoute,
  awsRoute,
  createTokenRoute,
  databaseRoute,
  entryRoute,
  keyRoute,
  keyUseRoute,
  ldapRoute,
  mountRoute,
  pkiRoute,
  segmentInUrl,
  sshRoleRoute,
  sshRoute,
  totpKeyRoute,
  totpRoute,
  transitRoute,
} from '../../route-paths.ts';
import { type Mount, settingsArea } from './mounts.ts';

/** One kind of named item in a mount, such as roles or keys. `one` is its singular name. */
export type Collection = {
  readonly one: string;
  /** The label of an item on the overview page. The default is the mount's type followed by `one`. */
  readonly kind?: string;
  /** The API path that lists it, with its slash. */
  readonly path: string;
  /** The operations on an item, other than reading its settings. */
  readonly uses: readonly Use[];
  /** Whether names may contain slashes, and so form folders. */
  readonly isNested?: boolean;
  readonly listRoute: string;
  readonly route: (name: string, acl: Json) => string;
};

const TRANSIT_USES = {
  encrypt: 'Encrypt',
  decrypt: 'Decrypt',
  rewrap: 'Rewrap',
  'datakey/plaintext': 'Data key',
  'datakey/wrapped': 'Data key',
  sign: 'Sign',
  hmac: 'HMAC',
  verify: 'Verify',
};

/** What may follow the name of the key in the paths of sign, hmac and verify. The server's default comes first. */
export const PATH_ALGORITHMS: readonly string[] = [...new Set(['sha2-256', ...HASHES, 'sha1', 'none'])];

/** Returns the collections of a mount. The path of an auth method begins with `auth/`. */
export function collectionsOf(
  { path: mount, type }: Pick<Mount, 'path' | 'type'>,
  acl: Json = {},
): readonly Collection[] {
  if (mount.startsWith('auth/')) return methodCollectionsOf(mount.slice('auth/'.length), type);
  const generating = reading('Generate credentials', `${mount}creds/`);
  const getting = reading('Get credentials', `${mount}static-creds/`);
  const rotating = writing('Rotate', `${mount}rotate-role/`);
  const accounts = (one: string, folder: string, listRoute: string, ...uses: readonly Use[]): Collection => ({
    one,
    path: `${mount}${folder}/`,
    uses,
    isNested: type.endsWith('ldap'),
    listRoute,
    route: (name) => `${listRoute}/show/${segmentInUrl(name)}`,
  });
  switch (type) {
    case 'database':
      return [
        accounts('connection', 'config', databaseRoute(mount)),
        accounts('role', 'roles', databaseRoute(mount, 'roles'), generating),
        accounts('static role', 'static-roles', databaseRoute(mount, 'static-roles'), getting, rotating),
      ];
    case 'aws':
      return [
        accounts(
          'role',
          'roles',
          awsRoute(mount),
          ...['creds', 'sts'].map((folder) => ({
            ...generating,
            path: `${mount}${folder}/`,
            can: ['read', 'update'],
          })),
        ),
        accounts('static role', 'static-roles', awsRoute(mount, 'static-roles'), getting),
      ];
    case 'ldap':
    case 'openldap':
      return [
        accounts(
          'static role',
          'static-role',
          ldapRoute(mount),
          { ...getting, path: `${mount}static-cred/` },
          rotating,
        ),
        accounts('dynamic role', 'role', ldapRoute(mount, 'roles'), generating),
        accounts('library set', 'library', ldapRoute(mount, 'libraries'), {
          ...writing('Check out', `${mount}library/`),
          suffix: '/check-out',
        }),
      ];
    case 'pki':
      return [pkiRolesOf(mount, acl)];
    case 'ssh':
      return [sshRolesOf(mount)];
    case 'transit':
      return [transitKeysOf(mount)];
    case 'totp':
      return [totpKeysOf(mount)];
    default:
      return [];
  }
}

/** Returns the collections of an auth method. `mount` is below auth/, with its trailing slash. */
function methodCollectionsOf(mount: string, type: string): readonly Collection[] {
  const entries = (one: string, tab: string, ...parts: readonly Omit<Use, 'path'>[]): Collection => {
    const path = `auth/${mount}${tab}/`;
    return {
      one,
      path,
      uses: parts.map((part) => ({ ...part, path })),
      listRoute: authMountRoute(mount, tab),
      route: (name) => entryRoute(mount, tab, name),
    };
  };
  switch (type) {
    case 'approle':
      return [
        entries(
          'role',
          'role',
          { label: 'Get the role ID', suffix: '/role-id', can: ['read'] },
          { label: 'Generate secret IDs', suffix: '/secret-id', can: ['update'] },
          { label: 'List secret IDs', suffix: '/secret-id', can: ['list'] },
        ),
      ];
    case 'userpass':
      return [
        {
          ...entries('user', 'users', { label: 'Change the password', suffix: '/password', can: ['update'] }),
          kind: 'User',
        },
      ];
    case 'token':
      return [TOKEN_ROLES];
    default:
      return [];
  }
}

export const TOKEN_ROLES: Collection = {
  one: 'role',
  path: 'auth/token/roles/',
  uses: [writing('Create tokens', 'auth/token/create/')],
  listRoute: createTokenRoute(),
  route: (name) => createTokenRoute(name),
};

/**
 * Returns the API paths through which a role can issue or sign: first the one that uses the role's own issuer, then one for each
 * issuer that an ACL rule names.
 */
export function pkiUses(
  mount: string,
  acl: Json,
  action: 'issue' | 'sign',
): readonly (Use & { readonly issuer?: string })[] {
  const label = action === 'issue' ? 'Issue certificates' : 'Sign CSRs';
  const folder = `${mount}issuer/`;
  const issuers = [...grantsBelow(acl, folder)]
    .map(({ path }) => path.slice(folder.length).replace(/\/.*/s, ''))
    .map((issuer) => (issuer === ANY_SEGMENT || issuer === ANY_SUFFIX ? 'default' : issuer))
    .filter((issuer) => issuer !== '' && !isPattern(issuer));
  return [
    writing(label, `${mount}${action}/`),
    ...[...new Set(issuers)].map((issuer) => ({
      ...writing(label, `${folder}${issuer}/${action}/`),
      issuer,
    })),
  ];
}

/**
 * The roles of a PKI engine. For a token that may only issue or only sign with a role and cannot read it, the link leads straight
 * to that form.
 */
export function pkiRolesOf(mount: string, acl: Json): Collection {
  const path = `${mount}roles/`;
  const actions = ['issue', 'sign'] as const;
  const uses = actions.flatMap((action) => pkiUses(mount, acl, action));
  const route = (name: string): string => {
    const [only, other] = actions.filter(
      (action) => usesOf(acl, pkiUses(mount, acl, action), name).length > 0,
    );
    if (only === undefined || other !== undefined || reaches(acl, { path: path + name, can: 'read' }))
      return pkiRoute(mount, 'role', name);
    return pkiRoute(mount, 'new', only, name);
  };
  return { one: 'role', path, uses, listRoute: pkiRoute(mount, 'roles'), route };
}

export function sshRolesOf(mount: string): Collection {
  const uses = [
    writing('Sign keys', `${mount}sign/`),
    writing('Generate keys', `${mount}issue/`),
    writing('One-time passwords', `${mount}creds/`),
  ];
  return {
    one: 'role',
    path: `${mount}roles/`,
    uses,
    listRoute: sshRoute(mount),
    route: (name) => sshRoleRoute(mount, name),
  };
}

/** The keys of a transit engine. For a token that may use a key but not read it, the link leads to its first allowed operation. */
export function transitKeysOf(mount: string): Collection {
  const path = `${mount}keys/`;
  const uses = Object.entries(TRANSIT_USES).flatMap(([folder, label]): readonly Use[] => {
    const use = writing(label, `${mount}${folder}/`);
    const algorithms = ['sign', 'hmac', 'verify'].includes(folder) ? PATH_ALGORITHMS : [];
    return [use, ...algorithms.map((algorithm) => ({ ...use, suffix: `/${algorithm}` }))];
  });
  const route = (name: string, acl: Json): string => {
    const action = usesOf(acl, uses, name)[0]?.path.slice(mount.length).split('/')[0];
    return action === undefined || reaches(acl, { path: path + name, can: 'read' })
      ? keyRoute(mount, name)
      : keyUseRoute(mount, name, action);
  };
  return { one: 'key', path, uses, listRoute: transitRoute(mount), route };
}

export function totpKeysOf(mount: string): Collection {
  const uses = [reading('Get codes', `${mount}code/`), writing('Validate codes', `${mount}code/`)];
  return {
    one: 'key',
    path: `${mount}keys/`,
    uses,
    listRoute: totpRoute(mount),
    route: (name) => totpKeyRoute(mount, name),
  };
}

/** Returns the access that a collection's tab requires. */
export function areasOf({ path, uses }: Pick<Collection, 'path' | 'uses'>): readonly Area[] {
  return [...listing(path), { path }, ...uses.map((use) => ({ path: use.path }))];
}

/** Returns a token's landing page in an engine: its own roles, unless it manages the engine. */
export function landingRouteOf(acl: Json, mount: Mount): string | undefined {
  const hasHelp = mount.plugin !== undefined && reaches(acl, settingsArea(mount.path));
  const usual =
    mountType(mount.type).contents?.(mount.path) ?? (hasHelp ? mountRoute(mount.path) : undefined);
  if (reaches(acl, { path: `${mount.path}config`, change: true })) return usual;
  const own = collectionsOf(mount, acl).find(
    ({ path, uses, isNested }) => grantedNames(acl, [...uses, viewing(path)], isNested).length > 0,
  );
  return own?.listRoute ?? usual;
}

function reading(label: string, path: string): Use {
  return { label, path, can: ['read'] };
}

function writing(label: string, path: string): Use {
  return { label, path, can: ['update'] };
}
