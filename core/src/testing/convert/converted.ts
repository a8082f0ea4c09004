/** Converts a source in memory, and serves the result. */

import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import type { ConversionReport } from '@holdfast/api/conversion-report';
import { isolationOf } from '../../backup/isolation.ts';
import type { Outside } from '../../base/outside.ts';
import { createScope } from '../../base/scope.ts';
import { type TestEnv, testEnv } from '../../base/testing/env.ts';
import type { converterOf } from '../../convert/converters/converters.ts';
import type { Conversion, ConvertedSource } from '../../convert/run/conversion.ts';
import { openConversion } from '../../convert/run/open.ts';
import type { CatalogEntry } from '../../model/mounts/external-plugins.ts';
import { StartChecks } from '../../model/mounts/start-checks.ts';
import { createRootToken } from '../../model/tokens/create.ts';
import { HANDLERS } from '../../node/handlers.ts';
import { createVault } from '../../node/vault.ts';
import { tokenDeps } from '../../requests/kernel/core.ts';
import { checkStoredKeys } from '../../requests/system/testing/declared-keys.ts';
import { memoryEngine } from '../../storage/engine/memory.ts';
import { VolumeDisk } from '../../storage/engine/testing/memory-volume.ts';
import type { Ledger } from '../../storage/ledger/ledger.ts';
import { openLedger } from '../../storage/ledger/open.ts';
import { Site } from '../sites.ts';
import { configOf } from '../stage.ts';

type Options = {
  readonly exclude?: readonly string[];
  readonly keepsClosed?: boolean;
  readonly registered?: readonly CatalogEntry[];
  /** The snapshot is taken at the time of its clock. */
  readonly env?: TestEnv;
  /** The external services of the server that serves the result. */
  readonly outside?: Outside;
  readonly converters?: typeof converterOf;
};

export type Converted = {
  readonly env: TestEnv;
  readonly report: ConversionReport;
  /** The blockers, each as `path: text`. */
  readonly blockers: readonly string[];
  readonly notes: readonly string[];
  /** With a new root token. They fail when there are blockers. */
  readonly site: Site;
  readonly call: Site['send'];
};

export const ROOT_KEY: Uint8Array = new Uint8Array(32).fill(7);
const NAME = 'converted';

export async function converted(
  t: TestContext,
  source: ConvertedSource,
  options: Options = {},
): Promise<Converted> {
  const { env = testEnv(), exclude = [], converters, outside } = options;
  const deps = { env, config: configOf(NAME), scratch: memoryEngine(), isIncremental: false };
  const conversion = await openConversion(deps, converters);
  const report = await conversion.convert({
    source,
    exclude,
    keepsClosed: options.keepsClosed ?? false,
    plugins: {
      registered: options.registered ?? [],
      files: outside?.plugins && new StartChecks(env, outside.plugins),
    },
    takenAt: env.clock.now(),
    signal: createScope().signal,
  });
  const blockers = linesOf(report.blockers);
  const served = blockers.length === 0 ? await serve(env, await filled(env, conversion), outside) : undefined;
  t.after(() => served?.vault.close());
  if (served && converters === undefined) await checkStoredKeys(served.vault.core.store);
  const site = () => served ?? assert.fail(blockers.join('\n'));
  return {
    env,
    report,
    blockers,
    notes: linesOf(report.notes),
    get site() {
      return site();
    },
    call: (...request) => site().send(...request),
  };
}

export async function filled(env: TestEnv, conversion: Conversion): Promise<Ledger> {
  const engine = memoryEngine();
  const ledger = await openLedger(engine, await engine.acquire(), env);
  const staged = await ledger.stage();
  await conversion.fill(staged, {
    rootKey: ROOT_KEY,
    extra: async () => undefined,
    signal: createScope().signal,
  });
  await ledger.adopt(staged);
  return ledger;
}

async function serve(env: TestEnv, ledger: Ledger, outside: Outside | undefined): Promise<Site> {
  const isolation = isolationOf(env, () => undefined);
  const vault = await createVault({
    ...isolation,
    ...(outside && { outside }),
    env,
    ledger,
    config: configOf(NAME),
    handlers: HANDLERS,
  });
  await vault.reopen(ROOT_KEY.slice());
  const site = new Site(NAME, vault, () => assert.fail('it cannot restart'), new VolumeDisk());
  site.keys.root = await vault.core.store.transact((tx) => createRootToken(tx, tokenDeps(vault.core)));
  return site;
}

function linesOf(findings: ConversionReport['notes']): readonly string[] {
  return findings.flatMap(({ paths, text }) => paths.map((path) => `${path}: ${text}`));
}
