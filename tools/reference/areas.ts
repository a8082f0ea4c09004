/** Which page of the API reference describes an endpoint. */
import type { Endpoint } from '@holdfast/api';

export type Area = {
  readonly kind: 'Secrets engines' | 'Auth methods' | 'System';
  readonly name: string;
  readonly title: string;
  readonly backend: string;
  /** The default path of the mount. */
  readonly mount: string;
  /** Absent on the page that takes the rest of the backend. */
  readonly paths?: RegExp;
};

export const AREAS: readonly Area[] = [
  engine('aws', 'AWS secrets engine'),
  engine('cubbyhole', 'Cubbyhole'),
  engine('database', 'Databases'),
  engine('identity', 'Identity: entities and groups'),
  { ...engine('identity', 'Identity: login MFA'), name: 'identity-mfa', paths: /^mfa/ },
  { ...engine('identity', 'Identity: tokens and OIDC provider'), name: 'identity-oidc', paths: /^oidc/ },
  { ...engine('kv-v1', 'KV version 1'), mount: 'kv/' },
  { ...engine('kv-v2', 'KV version 2'), mount: 'secret/' },
  engine('ldap', 'LDAP secrets engine'),
  engine('pki', 'PKI'),
  { ...engine('pki', 'PKI: ACME'), name: 'pki-acme', paths: /\b(?:acme|eab)\b/ },
  engine('ssh', 'SSH'),
  engine('totp', 'TOTP'),
  engine('transit', 'Transit'),
  auth('approle', 'AppRole'),
  auth('aws-auth', 'AWS auth method'),
  auth('github', 'GitHub'),
  auth('jwt', 'JWT and OIDC'),
  auth('kubernetes', 'Kubernetes'),
  auth('ldap-auth', 'LDAP auth method'),
  auth('cert', 'TLS certificates'),
  auth('token', 'Tokens'),
  auth('userpass', 'Username and password'),
  system('audit', 'Audit devices', /^(?:audit|config\/auditing)/),
  system(
    'backups',
    'Backups, snapshots, drills and item recovery',
    /^(?:replication\/dr\/(?:backup|drill)|storage\/raft\/snapshot|recovery)/,
  ),
  system('import', 'Import', /^import/),
  system('leases', 'Leases and response wrapping', /^(?:leases|renew|revoke|wrapping)/),
  system(
    'monitoring',
    'Health, metrics, logs and events',
    /^(?:events|features|ha-status|health|host-info|in-flight|leader|loggers|metrics|monitor|version)/,
  ),
  system('mounts', 'Mounts and plugins', /^(?:auth|mounts|remount|plugins)/),
  system('namespaces', 'Namespaces and quotas', /^(?:namespaces|quotas)/),
  system('policies', 'Policies and capabilities', /^(?:polic|capabilities)/),
  system('replication-dr', 'DR replication', /^replication\/(?!performance|primary|secondary)/),
  system('replication-performance', 'Performance replication', /^replication/),
  system(
    'seal',
    'Initialization, seals and keys',
    /^(?:init|seal|unseal|rekey|rotate|key-status|generate-root|decode-token)/,
  ),
  system('storage', 'Raft and storage', /^(?:storage|raw|step-down)/),
  {
    kind: 'System',
    name: 'sys',
    title: 'Configuration, tools and other endpoints',
    backend: 'sys',
    mount: 'sys/',
  },
];

/** The first area that matches. */
export function areaOf({ backend, path }: Endpoint): Area {
  const areas = AREAS.filter((area) => area.backend === backend);
  const area = areas.find(({ paths }) => paths?.test(path)) ?? areas.find(({ paths }) => paths === undefined);
  if (area === undefined) throw new Error(`${backend} needs a row in tools/reference/areas.ts`);
  return area;
}

function engine(backend: string, title: string): Area {
  return { kind: 'Secrets engines', name: backend, title, backend, mount: `${backend}/` };
}

function auth(backend: string, title: string): Area {
  const type = backend.replace(/-auth$/, '');
  return { kind: 'Auth methods', name: `auth-${type}`, title, backend, mount: `auth/${type}/` };
}

function system(name: string, title: string, paths: RegExp): Area {
  return { kind: 'System', name: `sys-${name}`, title, backend: 'sys', mount: 'sys/', paths };
}
