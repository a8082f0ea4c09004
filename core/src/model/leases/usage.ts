/**
 * How many tokens, leases, secrets and entities there are, for gauges. Rows are read a page at a time within the background
 * budget, so that a cluster of any size has the same small load from it.
 */

import { Throttle } from '../../base/budget.ts';
import type { Env, Labels, Metrics, Signal } from '../../base/env.ts';
import { USAGE_ROWS_MAX } from '../../base/limits.ts';
import { namespaceLabel } from '../../base/namespace.ts';
import { readUnvalidated } from '../../storage/barrier/bulk.ts';
import { getJson } from '../../storage/barrier/json-entry.ts';
import { storedKey } from '../../storage/barrier/namespace-view.ts';
import type { ReadTx, Store } from '../../storage/barrier/store.ts';
import { ENTITIES } from '../identity/keys.ts';
import { type MountEntry, mountPrefix, publicType } from '../mounts/mount.ts';
import { backendOf, findMountInCluster } from '../mounts/table.ts';
import { mountsForJob } from '../mounts/walk.ts';
import { LEASE_PREFIX, TOKEN_LEASE_ID_PATTERN, TOKEN_PREFIX } from '../tokens/keys.ts';
import { isExpired } from '../tokens/lookup.ts';
import type { TokenEntry } from '../tokens/token.ts';
import { ttlBucket } from '../tokens/ttl.ts';
import type { LeaseRow } from './lease.ts';

const PAGE_ROWS = 1000;
/** The page size for rows that are decrypted and parsed: a page takes about 4 ms. */
const OPENED_PAGE_ROWS = 50;
const COUNTING_SHARE = { busy: 0.05, idle: 0.1 };
/** The pause after each 20 mounts. Each takes a disk read, and a gauge may use a fiftieth of a core. */
export const MOUNTS_PAUSE_MS = 1000;
/** Maximum values of one label (Vault's `maximum_gauge_cardinality`); the most frequent ones are shown. */
export const LABEL_VALUES_MAX = 500;

export type Counted = { readonly labels: Labels; readonly count: number };

type Reads = Pick<Store, 'read'>;
type Throttled = Pick<Env, 'budget' | 'clock' | 'timers'>;
export type UsageEnv = Throttled & Pick<Env, 'metrics'>;

/**
 * Yields the result of `read` for each page of keys below `prefix`, at most USAGE_ROWS_MAX keys. `read` may run again, so
 * counting is left to the caller. Rejects when the signal is aborted.
 */
async function* eachPage<T>(
  store: Reads,
  env: Throttled,
  prefix: string,
  signal: Signal,
  pageRows: number,
  read: (tx: ReadTx, keys: readonly string[]) => Promise<T>,
): AsyncGenerator<T> {
  const throttle = new Throttle(env, COUNTING_SHARE, signal);
  let after: string | undefined;
  for (let seen = 0; seen < USAGE_ROWS_MAX;) {
    const limit = Math.min(pageRows, USAGE_ROWS_MAX - seen);
    const { keys, made: result } = await readUnvalidated(store, async (tx) => {
      const found = await tx.scan(prefix, limit, after);
      return { keys: found, made: await read(tx, found) };
    });
    yield result;
    seen += keys.length;
    if (keys.length < limit) return;
    after = keys.at(-1);
    await throttle.pause();
  }
}

/** Rows below `prefix`, at most USAGE_ROWS_MAX. Rejects when the signal is aborted. */
export async function countRows(
  store: Reads,
  env: Throttled,
  prefix: string,
  signal: Signal,
): Promise<number> {
  let count = 0;
  for await (const keys of eachPage(store, env, prefix, signal, PAGE_ROWS, async (_tx, found) => found)) {
    count += keys.length;
  }
  return count;
}

/** Sets Vault's gauges of tokens, leases and entities. A gauge at USAGE_ROWS_MAX means "this many or more". */
export async function gaugeUsage(
  store: Reads,
  env: UsageEnv,
  signal: Signal,
  gauges: LabelledGauges,
): Promise<void> {
  const { metrics } = env;
  const leases = await countLeases(store, env, signal);
  metrics.gauge('vault.expire.num_leases', leases.all);
  metrics.gauge('vault.expire.num_irrevocable_leases', leases.irrevocable);
  await gaugeTokens(store, env, signal, gauges);
  const entities = new Map([[series('root', 'root'), await countRows(store, env, ENTITIES, signal)]]);
  const identity = { table: 'mounts', type: 'identity' } as const;
  for await (const { namespace } of mountsForJob(store, env, identity, signal, MOUNTS_PAUSE_MS)) {
    if (namespace === undefined) continue;
    const label = namespaceLabel(namespace);
    entities.set(series(label, label), await countRows(store, env, storedKey(namespace, ENTITIES), signal));
  }
  gauges.set('vault.identity.entity.count', 'namespace', entities);
  metrics.gauge(
    'vault.identity.num_entities',
    [...entities.values()].reduce((sum, count) => sum + count),
  );
}

/** Sets the gauge of secrets for the fullest key-value mounts. */
export async function gaugeSecrets(
  store: Reads,
  env: UsageEnv,
  signal: Signal,
  gauges: LabelledGauges,
): Promise<void> {
  let secrets = new Map<string, number>();
  for await (const mount of mountsForJob(
    store,
    env,
    { table: 'mounts', type: 'kv' },
    signal,
    MOUNTS_PAUSE_MS,
  )) {
    secrets.set(
      series(namespaceLabel(mount.namespace), mount.path),
      await countRows(store, env, secretsPrefix(mount), signal),
    );
    if (secrets.size === 2 * LABEL_VALUES_MAX) secrets = greatest(secrets);
  }
  gauges.set('vault.secret.kv.count', 'mount_point', secrets);
}

/** Where a key-value mount has one row for each of its secrets. */
function secretsPrefix(mount: MountEntry): string {
  return backendOf(mount) === 'kv-v2' ? `${mountPrefix(mount)}metadata/` : mountPrefix(mount);
}

async function countLeases(
  store: Reads,
  env: Throttled,
  signal: Signal,
): Promise<{ readonly all: number; readonly irrevocable: number }> {
  let all = 0;
  let irrevocable = 0;
  for await (const counted of eachPage(store, env, LEASE_PREFIX, signal, OPENED_PAGE_ROWS, leasesAt)) {
    all += counted.all;
    irrevocable += counted.irrevocable;
  }
  return { all, irrevocable };
}

/** The lease of a token is never irrevocable, so only those of secrets are opened. */
async function leasesAt(tx: ReadTx, keys: readonly string[]) {
  const rows = await Promise.all(
    keys.filter((key) => !TOKEN_LEASE_ID_PATTERN.test(key)).map((key) => getJson<LeaseRow>(tx, key)),
  );
  const irrevocable = rows.filter((lease) => lease?.kind === 'secret' && lease.irrevocable).length;
  return { all: keys.length, irrevocable };
}

async function tokensAt(tx: ReadTx, keys: readonly string[]) {
  const found: { readonly token: TokenEntry; readonly method: string }[] = [];
  for (const token of await Promise.all(keys.map((key) => getJson<TokenEntry>(tx, key)))) {
    if (token === undefined) continue;
    const mount = (await findMountInCluster(tx, token.mountPath))?.mount;
    found.push({ token, method: mount ? publicType(mount) : 'token' });
  }
  return found;
}

async function gaugeTokens(
  store: Reads,
  env: UsageEnv,
  signal: Signal,
  gauges: LabelledGauges,
): Promise<void> {
  const byTtl = new Map<string, number>();
  const byPolicy = new Map<string, number>();
  const byMethod = new Map<string, number>();
  const byNamespace = new Map([[series('root', 'root'), 0]]);
  for await (const tokens of eachPage(store, env, TOKEN_PREFIX, signal, OPENED_PAGE_ROWS, tokensAt)) {
    const now = env.clock.now();
    for (const { token, method } of tokens) {
      if (isExpired(token, now)) continue;
      const namespace = namespaceLabel(token.namespace);
      add(byNamespace, series(namespace, namespace));
      add(byTtl, series(namespace, ttlBucket(token.creationTtlMs)));
      add(byMethod, series(namespace, method));
      for (const policy of token.policies) add(byPolicy, series(namespace, policy));
    }
  }
  gauges.set('vault.token.count', 'namespace', byNamespace);
  gauges.set('vault.token.count.by_ttl', 'creation_ttl', byTtl);
  gauges.set('vault.token.count.by_policy', 'policy', byPolicy);
  gauges.set('vault.token.count.by_auth', 'auth_method', byMethod);
}

/** Names a series by its namespace, which has no space, and the value of its other label. */
function series(namespace: string, value: string): string {
  return `${namespace} ${value}`;
}

function add(counts: Map<string, number>, name: string): void {
  counts.set(name, (counts.get(name) ?? 0) + 1);
}

function greatest(counts: ReadonlyMap<string, number>): Map<string, number> {
  return new Map([...counts].sort(([, a], [, b]) => b - a).slice(0, LABEL_VALUES_MAX));
}

/** Gauges with one series for each namespace and value of a label. A series whose value no longer occurs is set to 0, not left stale. */
export class LabelledGauges {
  readonly #metrics: Metrics;
  readonly #last = new Map<string, ReadonlyMap<string, Labels>>();

  constructor(metrics: Metrics) {
    this.#metrics = metrics;
  }

  set(name: string, label: string, counts: ReadonlyMap<string, number>): void {
    const counted = [...greatest(counts)].map(([one, count]) => {
      const end = one.indexOf(' ');
      return { labels: { namespace: one.slice(0, end), [label]: one.slice(end + 1) }, count };
    });
    this.replace(name, counted);
  }

  replace(name: string, counted: readonly Counted[]): void {
    const current = new Map(counted.map(({ labels }) => [JSON.stringify(labels), labels]));
    for (const [id, labels] of this.#last.get(name) ?? [])
      if (!current.has(id)) this.#metrics.gauge(name, 0, labels);
    for (const { labels, count } of counted) this.#metrics.gauge(name, count, labels);
    this.#last.set(name, current);
  }

  /** Sets every series to 0. A statsd collector keeps the last values, and the next role does not know these series. */
  reset(): void {
    for (const name of this.#last.keys()) this.replace(name, []);
  }
}
