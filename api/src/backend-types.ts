/**
 * The built-in types of secrets engines and auth methods. The types that a cluster announces to its peers, shell completion, the
 * pages of the API reference and the Web UI's labels derive from this list. core/src/backends/backends.ts has the implementations.
 */

export type BackendKind = 'secret' | 'auth';

export type BackendType = {
  readonly kind: BackendKind;
  /** The type name that `secrets enable` and `auth enable` accept. */
  readonly name: string;
  readonly title: string;
  /** The type whose endpoints it shares. */
  readonly aliasOf?: string;
  /** It is mounted at initialization, and cannot be enabled or disabled. */
  readonly isSingleton?: true;
};

/** The built-in backend types, sorted by kind and name. */
export const BACKEND_TYPES: readonly BackendType[] = [
  { kind: 'secret', name: 'aws', title: 'AWS' },
  { kind: 'secret', name: 'cubbyhole', title: 'Cubbyhole', isSingleton: true },
  { kind: 'secret', name: 'database', title: 'Database' },
  { kind: 'secret', name: 'identity', title: 'Identity', isSingleton: true },
  { kind: 'secret', name: 'kv', title: 'KV' },
  { kind: 'secret', name: 'ldap', title: 'LDAP' },
  { kind: 'secret', name: 'openldap', title: 'LDAP', aliasOf: 'ldap' },
  { kind: 'secret', name: 'pki', title: 'PKI' },
  { kind: 'secret', name: 'ssh', title: 'SSH' },
  { kind: 'secret', name: 'totp', title: 'TOTP' },
  { kind: 'secret', name: 'transit', title: 'Transit' },
  { kind: 'auth', name: 'approle', title: 'AppRole' },
  { kind: 'auth', name: 'aws', title: 'AWS' },
  { kind: 'auth', name: 'cert', title: 'Client certificate' },
  { kind: 'auth', name: 'github', title: 'GitHub' },
  { kind: 'auth', name: 'jwt', title: 'JSON Web Token' },
  { kind: 'auth', name: 'kubernetes', title: 'Kubernetes' },
  { kind: 'auth', name: 'ldap', title: 'LDAP' },
  { kind: 'auth', name: 'oidc', title: 'OpenID Connect', aliasOf: 'jwt' },
  { kind: 'auth', name: 'token', title: 'Token', isSingleton: true },
  { kind: 'auth', name: 'userpass', title: 'Username and password' },
];

/** The names of the types that users can enable. */
export function mountableTypes(kind: BackendKind): readonly string[] {
  return BACKEND_TYPES.filter((type) => type.kind === kind && !type.isSingleton).map(({ name }) => name);
}

/** A name that is unique across both kinds: an auth method that shares its name with a secrets engine is `<name>-auth`. */
export function uniqueName({ kind, name }: Pick<BackendType, 'kind' | 'name'>): string {
  const isShared = BACKEND_TYPES.some((type) => type.kind === 'secret' && type.name === name);
  return kind === 'auth' && isShared ? `${name}-auth` : name;
}
