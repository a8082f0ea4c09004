/**
 * Version gating for security settings ("restrictions") that are stored inside a mount: `token_strictly_bind_ip` of auth methods,
 * the directory of a JWT auth method, and `metadata_cas_required` of KV. Each needs a feature: a flag that marks data that older
 * versions do not understand. Local mounts use separate `local-` features, which a performance secondary can turn on itself.
 */
import type { Endpoint } from '@holdfast/api';
import type { Bytes } from '../../base/bytes.ts';
import { fieldOf } from '../../base/parsed.ts';
import { documentIn } from '../../storage/barrier/json-entry.ts';
import type { ReadTx } from '../../storage/barrier/store.ts';
import { type Feature, featureKey } from '../../storage/ledger/features.ts';
import type { MountEntry } from './mount.ts';

type Restriction = 'ip-bound-tokens' | 'metadata-cas' | 'oidc-directory';

type MountFeatureContext = {
  readonly mount: MountEntry;
  readonly useFeature: (feature: Feature) => Promise<void>;
};

/** The storage keys that can hold each restriction, and the field that is then true (docs/formats/barrier-entry.md). */
const STORED: readonly (readonly [Restriction, keys: RegExp, field: readonly string[]])[] = [
  ['oidc-directory', /^(?:shared|local)\/auth\/[^/]+\/config$/, ['usesDirectory']],
  ['ip-bound-tokens', /^(?:shared|local)\/auth\//, ['token', 'isIpBound']],
  ['metadata-cas', /^(?:shared|local)\/logical\/[^/]+\/(?:config$|metadata\/)/, ['metadataCasRequired']],
];

/** The key of a database connection. Version 0.3.0 would pass one with an external plugin to the built-in plugin of that name. */
const CONNECTION = /^(?:shared|local)\/logical\/[^/]+\/config\/[^/]+$/;

/** Whether the request sets a version-gated field of `endpoint` to true. */
export function setsGatedField(
  endpoint: Endpoint,
  {
    request,
    fields,
    given,
  }: {
    readonly request: { readonly operation: string };
    readonly fields: Readonly<Record<string, unknown>>;
    readonly given: ReadonlySet<string>;
  },
): boolean {
  if (request.operation !== 'update' && request.operation !== 'patch') return false;
  for (const name of given) if (endpoint.fields[name]?.gated && fields[name] === true) return true;
  return false;
}

/** Turns on the feature that `restriction` needs in this mount. */
export function useMountFeature(
  { mount, useFeature }: MountFeatureContext,
  restriction: Restriction = ofGatedField(mount.table === 'auth'),
): Promise<void> {
  return useFeature(featureOf(restriction, mount.local));
}

/** The features that the data of `mount` may need in the snapshot `past`. */
export async function featuresInSnapshot(past: ReadTx, mount: MountEntry): Promise<readonly Feature[]> {
  if (mount.plugin) return ['plugins'];
  if (mount.type === 'database') return (await past.get(featureKey('plugins'))) ? ['plugins'] : [];
  if (mount.table !== 'auth' && mount.type !== 'kv') return [];
  const possible = [ofGatedField(mount.table === 'auth')];
  if (mount.type === 'jwt' || mount.type === 'oidc') possible.push('oidc-directory');
  const used: Feature[] = [];
  for (const feature of possible.map((restriction) => featureOf(restriction, mount.local)))
    if (await past.get(featureKey(feature))) used.push(feature);
  return used;
}

/** The feature that an entry needs. `key` is the whole storage key. */
export function featureOfEntry(key: string, value: Bytes | undefined): Feature | undefined {
  if (value === undefined) return undefined;
  const connection = CONNECTION.test(key) ? documentIn(value) : undefined;
  if (fieldOf(connection, 'shownDetails') && fieldOf(connection, 'external')) return 'plugins';
  const [restriction] =
    STORED.find(([, keys, field]) => keys.test(key) && fieldOf(documentIn(value), ...field) === true) ?? [];
  return restriction && featureOf(restriction, key.startsWith('local/'));
}

function ofGatedField(isAuth: boolean): Restriction {
  return isAuth ? 'ip-bound-tokens' : 'metadata-cas';
}

function featureOf(restriction: Restriction, isLocal: boolean): Feature {
  return isLocal ? `local-${restriction}` : restriction;
}
