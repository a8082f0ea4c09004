/** Exports a site in memory, and converts the result again. */
import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import type { ConversionFinding } from '@holdfast/api/conversion-report';
import type { ExportReport } from '@holdfast/api/export-status';
import { BACKENDS } from '../../backends/backends.ts';
import { concat, EMPTY } from '../../base/bytes.ts';
import type { Env } from '../../base/env.ts';
import { createScope } from '../../base/scope.ts';
import type { Product } from '../../convert/contract/converter.ts';
import type { Output } from '../../convert/export/output.ts';
import { runExport } from '../../convert/export/run.ts';
import { TestVault } from '../../convert/source/testing/vault.ts';
import type { Site } from '../sites.ts';
import { type Converted, converted } from './converted.ts';
import { TestSource } from './source.ts';

type Options = {
  readonly product?: Product;
  readonly tokenTexts?: readonly string[];
  readonly isDryRun?: boolean;
  readonly isQuick?: boolean;
};

export type Exported = {
  readonly report: ExportReport;
  /** The plaintext storage of the target. */
  readonly target: TestSource;
} & Readonly<Record<'blockers' | 'losses' | 'warnings' | 'logins' | 'notes', readonly string[]>>;

const NOT_IN_OPENBAO = /^(?:aws|github|ldap|openldap)$/;

/** Every backend, as a value for `target_plugins`. */
export const TARGET_PLUGINS: readonly string[] = BACKENDS.map(({ kind, name }) => `${kind}/${name}`);

/** A new Vault with two of three unseal keys, to take an export. */
export function emptyVault(env: Env, entries: TestSource = new TestSource()): TestVault {
  const vault = new TestVault(env);
  for (const { key, value } of entries.scan('')) vault.put(key, value());
  return vault;
}

/** An empty cluster, to be filled through `call`. */
export function emptyCluster(
  t: TestContext,
  options: Parameters<typeof converted>[2] = {},
): Promise<Converted> {
  return converted(t, new TestSource(), options);
}

/** Exports `site` in memory. Each finding is `path: text`. */
export async function exported(
  site: Site,
  { product = 'vault', tokenTexts = [], isDryRun = false, isQuick = false }: Options = {},
): Promise<Exported> {
  const [initial, target] = [emptyTarget(product), emptyTarget(product)];
  // OpenBao has an entry for each row.
  if (product === 'openbao') for (const table of ['core/mounts', 'core/auth']) target.delete(table);
  const output: Output = {
    async write(writes) {
      for (const { key, value, isPart } of writes)
        target.put(key, isPart ? concat((await target.get(key)) ?? EMPTY, value) : value);
    },
    drop(prefix) {
      for (const { key } of [...target.scan(prefix)]) target.delete(key);
    },
  };
  const report = await runExport({
    core: site.vault.core,
    target: { product, initial, has: (_kind, name) => product === 'vault' || !NOT_IN_OPENBAO.test(name) },
    isQuick,
    output,
    tokenTexts,
    isDryRun,
    signal: createScope().signal,
    progress: () => undefined,
  });
  const { blockers, losses, warnings, logins, notes } = report;
  return {
    report,
    target,
    blockers: linesOf(blockers),
    losses: linesOf(losses),
    warnings: linesOf(warnings),
    logins: linesOf(logins),
    notes: linesOf(notes),
  };
}

/** The cluster that a restore of the export gives, on the same clock. It fails if the export has blockers. */
export async function roundTrip(
  t: TestContext,
  { site, env }: Converted,
  options: Options = {},
): Promise<Exported & { readonly back: Converted }> {
  const result = await exported(site, options);
  assert.deepEqual(result.blockers, []);
  return { ...result, back: await converted(t, result.target, { env }) };
}

function emptyTarget(product: Product): TestSource {
  const target = new TestSource();
  target.product = product;
  target.put('sys/token/salt', 'the salt of the target');
  return target;
}

function linesOf(findings: readonly ConversionFinding[]): readonly string[] {
  return findings.flatMap(({ paths, text }) => paths.map((path) => `${path}: ${text}`));
}
