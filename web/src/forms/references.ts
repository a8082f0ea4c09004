/** Which fields name other things, such as policies and roles: where those are listed, and where their pages are. Pure. */
import type { Endpoint, Field } from '@holdfast/api';
import { databaseRoute, entryRoute, pkiRoute, policyRoute, segmentInUrl } from '../route-paths.ts';

/** An endpoint that lists the items, and the route to an item's page. */
export type Source = {
  /** Loaded on demand, or every form would bundle the declarations of every engine. */
  readonly list: () => Promise<Endpoint>;
  readonly route?: (name: string) => string;
};

/** Describes the kind of item that a field names. */
export type Reference = {
  readonly noun: string;
  readonly sources: readonly Source[];
  readonly mount?: string | undefined;
  /** Names that are valid although no list contains them. */
  readonly builtIn?: readonly string[];
  /** Names that are valid, but are never suggested or linked. */
  readonly unoffered?: readonly string[];
  readonly isCaseless?: true;
  /** A "*" in a name is a wildcard. */
  readonly hasGlobs?: true;
  /** The mount path comes from user input, so a 404 may mean that the mount has no such list, not that the list is empty. */
  readonly isGuessed?: true;
};

/** The endpoint and mount to which a form is submitted. */
export type Origin = { readonly endpoint: Endpoint; readonly mount?: string | undefined };

const policies = () => import('@holdfast/api/endpoints/sys-policies');
const database = () => import('@holdfast/api/endpoints/database');
const issuers = () => import('@holdfast/api/endpoints/pki-issuers');

export const POLICIES: Reference = {
  noun: 'policy',
  sources: [{ list: async () => (await policies()).sysPoliciesAcl, route: policyRoute }],
  builtIn: ['root'],
  unoffered: ['root'],
  isCaseless: true,
};

const PASSWORD_POLICIES: Reference = {
  noun: 'password policy',
  sources: [{ list: async () => (await policies()).sysPoliciesPassword }],
};

/** By backend and field. */
const REFERENCES: Readonly<Record<string, (mount: string) => Reference>> = {
  'database db_name': (mount) => ({
    noun: 'connection',
    sources: [databaseSource(mount, 'connections', 'databaseConnections')],
  }),
  'database allowed_roles': (mount) => ({
    noun: 'role',
    hasGlobs: true,
    sources: [
      databaseSource(mount, 'roles', 'databaseRoles'),
      databaseSource(mount, 'static-roles', 'databaseStaticRoles'),
    ],
  }),
  'pki issuer_ref': pkiIssuers,
  'pki manual_chain': (mount) => ({ ...pkiIssuers(mount), builtIn: ['self', 'default'] }),
  'pki allowed_issuers': (mount) => ({ ...pkiIssuers(mount), hasGlobs: true }),
  'pki key_ref': () => ({
    noun: 'key',
    builtIn: ['default'],
    sources: [{ list: async () => only((await issuers()).pkiKeys) }],
  }),
  'pki allowed_roles': pkiRoles,
  'pki role': pkiRoles,
  'ssh issuer_ref': () => ({
    noun: 'issuer',
    builtIn: ['default'],
    sources: [{ list: async () => (await import('@holdfast/api/endpoints/ssh')).sshIssuers }],
  }),
  'jwt default_role': loginRoles,
  'identity key': () => ({
    noun: 'key',
    builtIn: ['default'],
    sources: [{ list: async () => (await import('@holdfast/api/endpoints/identity-oidc')).identityOidcKeys }],
  }),
};

/**
 * Returns what a field refers to, or undefined if it names no other item. `values` holds the form's other fields, because the
 * roles of a quota depend on its path.
 */
export function referenceOf(
  { endpoint, mount }: Origin,
  name: string,
  field: Field,
  values: Readonly<Record<string, unknown>>,
): Reference | undefined {
  if (field.compared === 'policies' || (field.compared === 'policy' && field.type === 'list'))
    return name.endsWith('_glob') ? { ...POLICIES, hasGlobs: true } : POLICIES;
  if (name === 'password_policy') return PASSWORD_POLICIES;
  if (name === 'role' && endpoint.path.startsWith('quotas/')) {
    const method = /^auth\/.*[^/]/.exec(String(values['path']))?.[0];
    const roles: Reference = { ...loginRoles(`${method}/`), mount: `${method}/`, isGuessed: true };
    return method === undefined ? { noun: 'role', sources: [] } : roles;
  }
  const found = REFERENCES[`${endpoint.backend} ${name}`]?.(mount ?? '');
  return found && { ...found, mount };
}

function databaseSource(
  mount: string,
  tab: string,
  list: 'databaseConnections' | 'databaseRoles' | 'databaseStaticRoles',
): Source {
  return {
    list: async () => (await database())[list],
    route: (name) => `${databaseRoute(mount, tab)}/show/${segmentInUrl(name)}`,
  };
}

function pkiIssuers(mount: string): Reference {
  const route = (name: string) => pkiRoute(mount, 'issuer', name);
  return {
    noun: 'issuer',
    builtIn: ['default'],
    sources: [{ list: async () => only((await issuers()).pkiIssuers), route }],
  };
}

function pkiRoles(mount: string): Reference {
  const list = async () => only((await import('@holdfast/api/endpoints/pki')).pkiRoles);
  return {
    noun: 'role',
    hasGlobs: true,
    sources: [{ list, route: (name) => pkiRoute(mount, 'role', name) }],
  };
}

/** AppRole, JWT, Kubernetes and AWS all list their roles at `role`. */
function loginRoles(mount: string): Reference {
  const list = async () => (await import('@holdfast/api/endpoints/jwt')).jwtRoles;
  const route = (name: string) => entryRoute(mount.replace(/^auth\//, ''), 'role', name);
  return { noun: 'role', isCaseless: true, sources: [{ list, route }] };
}

function only([endpoint]: readonly Endpoint[]): Endpoint {
  if (endpoint === undefined) throw new Error('A list is declared without a path.');
  return endpoint;
}
