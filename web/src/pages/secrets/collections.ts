/** The roles and keys of each type of engine: what a token can do with them, and on which pages. Pure. */
import type { Json } from '../../api/call.ts';
import { grantedNames, type Use, usesOf, viewing } from '../../api/granted-names.ts';
import { type Area, listing, reaches } from '../../api/reach.ts';
import { mountType } from '../../mount-types.ts';
import {
  awsPlace,
  databasePlace,
  keyPlace,
  keyUsePlace,
  ldapPlace,
  pkiPlace,
  segmentInUrl,
  sshPlace,
  sshRolePlace,
  totpKeyPlace,
  totpPlace,
  transitPlace,
} from '../../places.ts';
import type { Mount } from './mounts.ts';

export type Collection = {
  readonly one: string;
  /** The API path that lists it, with its slash. */
  readonly path: string;
  /** Apart from reading the settings. */
  readonly uses: readonly Use[];
  readonly isNested?: boolean;
  readonly listPlace: string;
  readonly place: (name: string, acl: Json) => string;
};

const TRANSIT_USES = {
  encrypt: 'Encrypt',
  decrypt: 'Decrypt',
  rewrap: 'Rewrap',
  'datakey/plaintext': 'Data key',
  sign: 'Sign',
  hmac: 'HMAC',
  verify: 'Verify',
};

export function collectionsOf({ path: mount, type }: Pick<Mount, 'path' | 'type'>): readonly Collection[] {
  const generating = reading('Generate credentials', `${mount}creds/`);
  const getting = reading('Get credentials', `${mount}static-creds/`);
  const rotating = writing('Rotate', `${mount}rotate-role/`);
  const accounts = (one: string, folder: string, listPlace: string, ...uses: readonly Use[]): Collection => ({
    one,
    path: `${mount}${folder}/`,
    uses,
    isNested: type.endsWith('ldap'),
    listPlace,
    place: (name) => `${listPlace}/show/${segmentInUrl(name)}`,
  });
  switch (type) {
    case 'database':
      return [
        accounts('connection', 'config', databasePlace(mount)),
        accounts('role', 'roles', databasePlace(mount, 'roles'), generating),
        accounts('static role', 'static-roles', databasePlace(mount, 'static-roles'), getting, rotating),
      ];
    case 'aws':
      return [
        accounts(
          'role',
          'roles',
          awsPlace(mount),
          ...['creds', 'sts'].map((folder) => ({
            ...generating,
            path: `${mount}${folder}/`,
            can: ['read', 'update'],
          })),
        ),
        accounts('static role', 'static-roles', awsPlace(mount, 'static-roles'), getting),
      ];
    case 'ldap':
    case 'openldap':
      return [
        accounts(
          'static role',
          'static-role',
          ldapPlace(mount),
          { ...getting, path: `${mount}static-cred/` },
          rotating,
        ),
        accounts('dynamic role', 'role', ldapPlace(mount, 'roles'), generating),
        accounts('library set', 'library', ldapPlace(mount, 'libraries'), {
          ...writing('Check out', `${mount}library/`),
          suffix: '/check-out',
        }),
      ];
    case 'pki':
      return [pkiRolesOf(mount)];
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

export function pkiRolesOf(mount: string): Collection {
  const path = `${mount}roles/`;
  const issuing = writing('Issue certificates', `${mount}issue/`);
  const uses = [issuing, writing('Sign CSRs', `${mount}sign/`)];
  const place = (name: string, acl: Json): string => {
    const granted = usesOf(acl, uses, name);
    if (granted.length !== 1 || reaches(acl, { path: path + name, can: 'read' }))
      return pkiPlace(mount, 'role', name);
    return pkiPlace(mount, 'new', granted[0] === issuing ? 'issue' : 'sign', name);
  };
  return { one: 'role', path, uses, listPlace: pkiPlace(mount, 'roles'), place };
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
    listPlace: sshPlace(mount),
    place: (name) => sshRolePlace(mount, name),
  };
}

export function transitKeysOf(mount: string): Collection {
  const path = `${mount}keys/`;
  const uses = Object.entries(TRANSIT_USES).map(([folder, label]) => writing(label, `${mount}${folder}/`));
  const place = (name: string, acl: Json): string => {
    const action = usesOf(acl, uses, name)[0]?.path.slice(mount.length).split('/')[0];
    return action === undefined || reaches(acl, { path: path + name, can: 'read' })
      ? keyPlace(mount, name)
      : keyUsePlace(mount, name, action);
  };
  return { one: 'key', path, uses, listPlace: transitPlace(mount), place };
}

export function totpKeysOf(mount: string): Collection {
  const uses = [reading('Get codes', `${mount}code/`), writing('Validate codes', `${mount}code/`)];
  return {
    one: 'key',
    path: `${mount}keys/`,
    uses,
    listPlace: totpPlace(mount),
    place: (name) => totpKeyPlace(mount, name),
  };
}

/** What the tab of a collection needs. */
export function areasOf({ path, uses }: Pick<Collection, 'path' | 'uses'>): readonly Area[] {
  return [...listing(path), { path }, ...uses.map((use) => ({ path: use.path }))];
}

/** Where a token begins in an engine: with its own roles, unless it manages the engine. */
export function entranceOf(acl: Json, mount: Mount): string | undefined {
  const usual = mountType(mount.type).contents?.(mount.path);
  if (reaches(acl, { path: `${mount.path}config`, change: true })) return usual;
  const own = collectionsOf(mount).find(
    ({ path, uses, isNested }) => grantedNames(acl, [...uses, viewing(path)], isNested).length > 0,
  );
  return own?.listPlace ?? usual;
}

function reading(label: string, path: string): Use {
  return { label, path, can: ['read'] };
}

function writing(label: string, path: string): Use {
  return { label, path, can: ['update'] };
}
