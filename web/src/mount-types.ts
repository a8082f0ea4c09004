/**
 * The Web UI's additions to the types of api/src/backend-types.ts: their description, pages and endpoint declarations. Lists,
 * forms and logins derive from the declarations. A type without an entry here can still be enabled and tuned.
 */
import type { Endpoint } from '@holdfast/api';
import { BACKEND_TYPES, type BackendType, uniqueName } from '@holdfast/api/backend-types';
import {
  awsRoute,
  databaseRoute,
  folderRoute,
  ldapRoute,
  pkiRoute,
  sshRoute,
  totpRoute,
  transitRoute,
} from './route-paths.ts';

type Values = Readonly<Record<string, string>>;

export type MountType = {
  readonly label: string;
  /** The description that is shown when the user chooses a type to enable. */
  readonly text?: string;
  /** For an auth method: its name on the login page. */
  readonly login?: string;
  /** Help on the login page, when the fields do not say enough. */
  readonly loginHelp?: string;
  /** Builds a signed login request from the typed values, for a method that does not send them as they are. */
  readonly signLogin?: (typed: Values) => Promise<readonly [Endpoint, Values]>;
  /** Users are locked out after wrong credentials. */
  readonly lockout?: true;
  /** Always mounted, and cannot be disabled. */
  readonly builtIn?: true;
  /** The declarations of its endpoints. */
  readonly declared?: () => Promise<object>;
  /** For a secrets engine: returns the route of the page that shows a mount's contents. */
  readonly contents?: (mount: string) => string;
};

const jwt = () => import('@holdfast/api/endpoints/jwt');

/** In the order in which they are offered. */
const TYPES: Readonly<Record<string, Partial<MountType>>> = {
  kv: {
    text: 'Stores key-value secrets.',
    declared: () => import('@holdfast/api/endpoints/kv-v2'),
    contents: folderRoute,
  },
  database: {
    text: 'Creates short-lived users and rotates passwords in PostgreSQL, MySQL and Redis.',
    contents: databaseRoute,
  },
  ldap: {
    text: 'Rotates passwords, creates users and lends accounts in OpenLDAP or Active Directory.',
    contents: ldapRoute,
  },
  aws: {
    text: 'Issues IAM users and STS credentials, and rotates access keys.',
    contents: awsRoute,
  },
  transit: {
    text: 'Encrypts, signs and authenticates data with keys that never leave the server.',
    declared: () => import('@holdfast/api/endpoints/transit-keys'),
    contents: transitRoute,
  },
  ssh: {
    text: 'Issues SSH certificates and one-time passwords.',
    contents: sshRoute,
  },
  totp: {
    text: 'Generates and validates time-based one-time passwords.',
    contents: totpRoute,
  },
  pki: {
    text: 'Issues and revokes X.509 certificates, also for ACME clients.',
    declared: () => import('./pages/pki/settings.ts').then(({ SETTINGS }) => SETTINGS),
    contents: pkiRoute,
  },
  userpass: {
    text: 'Users log in with a username and password stored on this server.',
    login: 'Username',
    lockout: true,
    declared: () => import('@holdfast/api/endpoints/userpass'),
  },
  oidc: {
    text: 'Users log in through an OIDC provider such as Keycloak, Entra ID or Google.',
    login: 'OIDC',
    declared: jwt,
  },
  'ldap-auth': {
    text: 'Users log in with their account in OpenLDAP or Active Directory.',
    login: 'LDAP',
    lockout: true,
    declared: () => import('@holdfast/api/endpoints/ldap-auth'),
  },
  github: {
    text: 'Members of a GitHub organization log in with a personal access token.',
    login: 'GitHub',
    loginHelp: 'Use a personal access token of GitHub with the scope read:org.',
    declared: () => import('@holdfast/api/endpoints/github'),
  },
  jwt: {
    text: 'Pipelines and services log in with a JWT signed by their platform.',
    login: 'JWT',
    declared: jwt,
  },
  approle: {
    text: 'Applications log in with a role ID and a secret ID.',
    login: 'AppRole',
    lockout: true,
    declared: () => import('@holdfast/api/endpoints/approle'),
  },
  kubernetes: {
    text: 'Pods log in with the token of their service account.',
    login: 'Kubernetes',
    declared: () => import('@holdfast/api/endpoints/kubernetes'),
  },
  'aws-auth': {
    text: 'IAM users, IAM roles and EC2 instances log in with their AWS identity.',
    login: 'AWS',
    loginHelp: 'The browser signs a request with the key. The secret access key is not sent.',
    signLogin: (typed) => import('./session/aws.ts').then(({ signAwsLogin }) => signAwsLogin(typed)),
    declared: () => import('./pages/auth/aws-endpoints.ts').then(({ ENDPOINTS }) => ENDPOINTS),
  },
  cert: {
    text: 'Machines and users log in with a TLS client certificate from a trusted CA.',
    login: 'Certificate',
    loginHelp: 'The browser prompts for a client certificate when it connects.',
    declared: () => import('@holdfast/api/endpoints/cert'),
  },
  cubbyhole: { contents: folderRoute },
  system: { label: 'System', builtIn: true },
};

/** Returns what the UI knows about a type. For an auth method, pass the result of `authName`. */
export function mountType(name: string): MountType {
  const key = name.replace(/^ns_|^open(?=ldap$)/, '');
  const type = BACKEND_TYPES.find((one) => uniqueName(one) === key);
  return { label: type?.title ?? name, ...(type?.isSingleton && { builtIn: true }), ...TYPES[key] };
}

/** Returns the key of an auth method in `TYPES`: `<type>-auth` if a secrets engine has the same type name. */
export function authName(type: string): string {
  return BACKEND_TYPES.some(({ kind, name }) => kind === 'auth' && name === type)
    ? uniqueName({ kind: 'auth', name: type })
    : type;
}

/** The built-in types that the UI offers: those of `TYPES` in its order, then the others. A mere alias is left out. */
export function knownTypes(kind: 'auth' | 'secret'): readonly string[] {
  const keys = Object.keys(TYPES);
  const rank = (type: BackendType) =>
    keys.includes(uniqueName(type)) ? keys.indexOf(uniqueName(type)) : keys.length;
  return BACKEND_TYPES.filter(
    (type) => type.kind === kind && !type.isSingleton && !isHiddenAlias(kind, type.name),
  )
    .sort((a, b) => rank(a) - rank(b))
    .map(({ name }) => name);
}

/** Whether `name` is only another name of a built-in type. An alias that has its own description here is offered as well. */
export function isHiddenAlias(kind: 'auth' | 'secret', name: string): boolean {
  const type = BACKEND_TYPES.find((one) => one.kind === kind && one.name === name);
  return type?.aliasOf !== undefined && !(uniqueName(type) in TYPES);
}

/** Known types first and in their order, others behind them. */
export function inOrder(names: readonly string[], kind: 'auth' | 'secret' = 'secret'): readonly string[] {
  const known = knownTypes(kind);
  return [...known.filter((name) => names.includes(name)), ...names.filter((name) => !known.includes(name))];
}
