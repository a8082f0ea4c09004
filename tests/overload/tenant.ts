/** A tenant with every kind of mount, and with items that are as large as the limits admit. Each is named `x`. */
import type { AnyJson } from '../../tools/cluster/api.ts';

/** Sends a request as the cluster's administrator, and rejects unless it succeeds. */
export type Call = (method: string, path: string, body?: unknown) => Promise<AnyJson>;

export const CALLERS = ['nobody', 'default', 'administrator'] as const;
export type Caller = (typeof CALLERS)[number];

export type Tenant = {
  readonly namespace: string;
  /** '' for a caller without a token. */
  readonly tokens: Readonly<Record<Caller, string>>;
};

/** Where each backend is mounted. The others have the name of their backend. */
const BUILT_IN: Readonly<Record<string, string>> = { token: 'auth/token' };
const ENGINES = ['aws', 'database', 'kv-v1', 'kv-v2', 'ldap', 'pki', 'ssh', 'totp', 'transit'];
const METHODS = ['approle', 'aws-auth', 'cert', 'github', 'jwt', 'kubernetes', 'ldap-auth', 'userpass'];

const EVERYTHING =
  'path "*" { capabilities = ["create", "read", "update", "patch", "delete", "list", "scan", "sudo"] }';
const LONG = { value: 'x'.repeat(1_000_000) };
const WIDE = { value: Array.from({ length: 14_000 }, () => ({})) };

export function mountOf(backend: string): string {
  return BUILT_IN[backend] ?? (METHODS.includes(backend) ? `auth/${backend}` : backend);
}

/** Creates the namespace with its administrator, and a token with only `default`. */
export async function createTenant(call: Call, namespace: string): Promise<Tenant> {
  await call('POST', `sys/namespaces/${namespace}`, {});
  await call('POST', `${namespace}/sys/policies/acl/everything`, { policy: EVERYTHING });
  const tokenWith = async (policy: string): Promise<string> =>
    (await call('POST', `${namespace}/auth/token/create-orphan`, { policies: [policy] })).auth.client_token;
  const tokens = {
    nobody: '',
    default: await tokenWith('default'),
    administrator: await tokenWith('everything'),
  };
  return { namespace, tokens };
}

/** `as` returns the function that sends a request with a token. */
export async function furnish({ namespace, tokens }: Tenant, as: (token: string) => Call): Promise<void> {
  const post = (path: string, body: unknown, token = tokens.administrator) =>
    as(token)('POST', `${namespace}/${path}`, body);
  for (const name of ENGINES) await post(`sys/mounts/${name}`, { type: name === 'kv-v1' ? 'kv' : name });
  for (const name of METHODS) await post(`sys/auth/${name}`, { type: name.replace('-auth', '') });
  for (const token of [tokens.default, tokens.administrator]) {
    await post('cubbyhole/x', LONG, token);
    await post('cubbyhole/wide', WIDE, token);
  }
  await Promise.all(
    Array.from({ length: 100 }, (_, n) => post(`cubbyhole/${n}${'x'.repeat(4000)}`, { n }, tokens.default)),
  );
  await post('kv-v1/x', WIDE);
  await post('kv-v2/data/x', { data: LONG });
  await post('transit/keys/x', {});
  await post('pki/root/generate/internal', { common_name: 'x', key_type: 'ec', issuer_name: 'x' });
  await post('pki/roles/x', { allow_any_name: true, key_type: 'ec' });
  await post('ssh/config/ca', { key_type: 'ed25519' });
  await post('ssh/roles/x', { key_type: 'ca', allow_user_certificates: true, allowed_users: '*' });
  await post('auth/approle/role/x', {});
  await post('auth/token/roles/x', {});
  await post('auth/userpass/users/x', { password: 'x' });
  await post('identity/entity', { name: 'x' });
  await post('identity/group', { name: 'x' });
}
