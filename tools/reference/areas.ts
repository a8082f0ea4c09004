/** Which page of the API reference describes an endpoint. */
import type { Endpoint } from '@holdfast/api';
import { BACKEND_TYPES, type BackendType, uniqueName } from '@holdfast/api/backend-types';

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

/** The pages of the types that need more than one, or another title. Every other type gets one page. */
const PAGES_OF_TYPE: Readonly<Record<string, (area: Area) => readonly Area[]>> = {
  identity: (area) => [
    { ...area, title: 'Identity: entities and groups' },
    { ...area, title: 'Identity: login MFA', name: 'identity-mfa', paths: /^mfa/ },
    { ...area, title: 'Identity: tokens and OIDC provider', name: 'identity-oidc', paths: /^oidc/ },
  ],
  kv: (area) => [
    { ...area, title: 'KV version 1', name: 'kv-v1', backend: 'kv-v1' },
    { ...area, title: 'KV version 2', name: 'kv-v2', backend: 'kv-v2', mount: 'secret/' },
  ],
  pki: (area) => [area, { ...area, title: 'PKI: ACME', name: 'pki-acme', paths: /\b(?:acme|eab)\b/ }],
  jwt: (area) => [{ ...area, title: 'JWT and OIDC auth method' }],
};

export const AREAS: readonly Area[] = [
  ...BACKEND_TYPES.filter(({ aliasOf }) => aliasOf === undefined)
    .map(areaOfType)
    .flatMap((area) => PAGES_OF_TYPE[area.backend]?.(area) ?? [area]),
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
  if (area === undefined) throw new Error(`${backend} needs a line in api/src/backend-types.ts`);
  return area;
}

function areaOfType(type: BackendType): Area {
  const { name, title } = type;
  const backend = uniqueName(type);
  return type.kind === 'auth'
    ? {
        kind: 'Auth methods',
        name: `auth-${name}`,
        title: `${title} auth method`,
        backend,
        mount: `auth/${name}/`,
      }
    : { kind: 'Secrets engines', name, title: `${title} secrets engine`, backend, mount: `${name}/` };
}

function system(name: string, title: string, paths: RegExp): Area {
  return { kind: 'System', name: `sys-${name}`, title, backend: 'sys', mount: 'sys/', paths };
}
