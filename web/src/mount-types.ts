/**
 * What the interface knows of each type of secrets engine and auth method: how it is called, and where its endpoints are
 * declared. Lists, forms and logins follow from the declarations. A type that has no line here goes by its own name and
 * can still be enabled and tuned.
 */
import type { Endpoint } from '@holdfast/api';
import {
  awsPlace,
  databasePlace,
  folderPlace,
  ldapPlace,
  pkiPlace,
  sshPlace,
  totpPlace,
  transitPlace,
} from './places.ts';

type Values = Readonly<Record<string, string>>;

export type MountType = {
  readonly label: string;
  /** For the choice of a type to enable. */
  readonly text?: string;
  /** Auth methods: what the login calls it. */
  readonly login?: string;
  /** For people who log in, when the fields do not say enough. */
  readonly loginHelp?: string;
  /** Turns what was typed into the request, where they differ. */
  readonly signLogin?: (typed: Values) => Promise<readonly [Endpoint, Values]>;
  /** Users are locked out after wrong credentials. */
  readonly lockout?: true;
  /** There from the beginning, and cannot be disabled. */
  readonly builtIn?: true;
  /** The declarations of its endpoints. */
  readonly declared?: () => Promise<object>;
  /** Secrets engines: where their contents are shown. */
  readonly contents?: (mount: string) => string;
};

const jwt = () => import('@holdfast/api/endpoints/jwt');

/** In the order in which they are offered. */
const TYPES: Readonly<Record<string, MountType>> = {
  kv: {
    label: 'KV',
    text: 'Stores key-value secrets.',
    declared: () => import('@holdfast/api/endpoints/kv-v2'),
    contents: folderPlace,
  },
  database: {
    label: 'Database',
    text: 'Creates short-lived users and rotates passwords in PostgreSQL, MySQL and Redis.',
    contents: databasePlace,
  },
  ldap: {
    label: 'LDAP',
    text: 'Rotates passwords, creates users and lends accounts in OpenLDAP or Active Directory.',
    contents: ldapPlace,
  },
  aws: {
    label: 'AWS',
    text: 'Issues IAM users and STS credentials, and rotates access keys.',
    contents: awsPlace,
  },
  transit: {
    label: 'Transit',
    text: 'Encrypts, signs and authenticates data with keys that never leave the server.',
    declared: () => import('@holdfast/api/endpoints/transit-keys'),
    contents: transitPlace,
  },
  ssh: {
    label: 'SSH',
    text: 'Issues SSH certificates and one-time passwords.',
    contents: sshPlace,
  },
  totp: {
    label: 'TOTP',
    text: 'Generates and validates time-based one-time passwords.',
    contents: totpPlace,
  },
  pki: {
    label: 'PKI',
    text: 'Issues and revokes X.509 certificates, also for ACME clients.',
    declared: () => import('./pages/pki/settings.ts').then(({ SETTINGS }) => SETTINGS),
    contents: pkiPlace,
  },
  userpass: {
    label: 'Username and password',
    text: 'Users log in with a username and password stored on this server.',
    login: 'Username',
    lockout: true,
    declared: () => import('@holdfast/api/endpoints/userpass'),
  },
  oidc: {
    label: 'OpenID Connect',
    text: 'Users log in through an OIDC provider such as Keycloak, Entra ID or Google.',
    login: 'OIDC',
    declared: jwt,
  },
  'ldap-auth': {
    label: 'LDAP',
    text: 'Users log in with their account in OpenLDAP or Active Directory.',
    login: 'LDAP',
    lockout: true,
    declared: () => import('@holdfast/api/endpoints/ldap-auth'),
  },
  github: {
    label: 'GitHub',
    text: 'Members of a GitHub organization log in with a personal access token.',
    login: 'GitHub',
    loginHelp: 'Use a personal access token of GitHub with the scope read:org.',
    declared: () => import('@holdfast/api/endpoints/github'),
  },
  jwt: {
    label: 'JSON Web Token',
    text: 'Pipelines and services log in with a JWT signed by their platform.',
    login: 'JWT',
    declared: jwt,
  },
  approle: {
    label: 'AppRole',
    text: 'Applications log in with a role ID and a secret ID.',
    login: 'AppRole',
    lockout: true,
    declared: () => import('@holdfast/api/endpoints/approle'),
  },
  kubernetes: {
    label: 'Kubernetes',
    text: 'Pods log in with the token of their service account.',
    login: 'Kubernetes',
    declared: () => import('@holdfast/api/endpoints/kubernetes'),
  },
  'aws-auth': {
    label: 'AWS',
    text: 'IAM users, IAM roles and EC2 instances log in with their AWS identity.',
    login: 'AWS',
    loginHelp: 'The browser signs a request with the key. The secret access key is not sent.',
    signLogin: (typed) => import('./session/aws.ts').then(({ signAwsLogin }) => signAwsLogin(typed)),
    declared: () => import('./pages/auth/aws-endpoints.ts').then(({ ENDPOINTS }) => ENDPOINTS),
  },
  cert: {
    label: 'Client certificate',
    text: 'Machines and users log in with a TLS client certificate from a trusted CA.',
    login: 'Certificate',
    loginHelp: 'The browser prompts for a client certificate when it connects.',
    declared: () => import('@holdfast/api/endpoints/cert'),
  },
  cubbyhole: { label: 'Cubbyhole', builtIn: true, contents: folderPlace },
  identity: { label: 'Identity', builtIn: true },
  system: { label: 'System', builtIn: true },
  token: { label: 'Token', builtIn: true },
};

export function mountType(name: string): MountType {
  return TYPES[name.replace(/^ns_|^open(?=ldap$)/, '')] ?? { label: name };
}

/** The name of an auth method's line: `<type>-auth` where a secrets engine has the same type. */
export function authName(type: string): string {
  return `${type}-auth` in TYPES ? `${type}-auth` : type;
}

const typeOfLine = (name: string) => name.replace(/-auth$/, '');

/** Types that can be mounted, by name. */
export function knownTypes(kind: 'auth' | 'secret'): readonly string[] {
  return Object.keys(TYPES)
    .filter((name) => {
      const { login, contents, builtIn } = mountType(name);
      return builtIn !== true && (kind === 'auth' ? login : contents) !== undefined;
    })
    .map(typeOfLine);
}

/** Known types first and in their order, others behind them. */
export function inOrder(names: readonly string[], kind: 'auth' | 'secret' = 'secret'): readonly string[] {
  const known = knownTypes(kind);
  return [...known.filter((name) => names.includes(name)), ...names.filter((name) => !known.includes(name))];
}
