/**
 * Opens a conversion of Vault or OpenBao data. It keeps its output and its journal in scratch storage, and each `convert` call is
 * one run over a snapshot.
 */
import { isolationOf } from '../../backup/isolation.ts';
import { assert } from '../../base/assert.ts';
import { utf8, wipe } from '../../base/bytes.ts';
import type { Env } from '../../base/env.ts';
import { type Pace, paceOf } from '../../base/pace.ts';
import { converterOf } from '../converters/converters.ts';
import type { Conversion, ConversionDeps, ConversionInput } from './conversion.ts';
import { Changes } from './inputs.ts';
import { Writer } from './item/writer.ts';
import { compared, inPages } from './output/differences.ts';
import { fill } from './output/fill.ts';
import { Output } from './output/output.ts';
import { OutputKeys } from './output/output-keys.ts';
import { ScratchRows } from './output/scratch-rows.ts';
import { Run, type RunDeps } from './run.ts';

const SEED_LABEL = 'holdfast conversion entropy v1';

/**
 * Opens a conversion. `convert` fills its output, and returns a report; a blocker in it is an entry that cannot be converted.
 * Without blockers, `fill` writes the output into a new ledger, and `differences` yields what has changed since `markApplied`.
 * `differencesFrom` compares the output with existing data instead.
 */
export async function openConversion(given: ConversionDeps, converters = converterOf): Promise<Conversion> {
  const { env, isIncremental } = given;
  const deps = await runDeps(given, converters);
  const { output, keys, changes } = deps;
  let lastExclusions: string | undefined;
  let isComplete = false;
  const complete = () => {
    assert(isComplete, 'the last run of the conversion has failed, or found blockers');
    return output;
  };
  return {
    async convert(input) {
      assert(isIncremental || lastExclusions === undefined, 'this conversion runs once');
      isComplete = false;
      const exclusions = JSON.stringify(input.exclude);
      if (exclusions !== lastExclusions) changes.addEverything();
      lastExclusions = exclusions;
      await addChanges(changes, input, paceOf(env));
      const report = await new Run(deps, input).convert().finally(() => output.forgetPlaintext());
      isComplete = report.blockers.length === 0;
      return report;
    },
    get: async (key) => output.get(key),
    fill: async (staged, options) => fill(env, complete(), keys, staged, options),
    differences: (signal) => inPages(complete().changes(), paceOf(env), signal),
    differencesFrom(barrier, isKept, signal) {
      const pace = paceOf(env);
      return inPages(compared(complete(), keys, barrier, isKept, pace), pace, signal);
    },
    markApplied: async () => complete().markApplied(),
    close: async () => keys.wipe(),
  };
}

async function runDeps(given: ConversionDeps, converters: RunDeps['converterOf']): Promise<RunDeps> {
  const { config, scratch, isIncremental, continues } = given;
  const { entryBytesMax, log } = given.env;
  const env: Env = {
    ...isolationOf(given.env, () => undefined).env,
    ...(entryBytesMax !== undefined && { entryBytesMax }),
  };
  const rows = new ScratchRows(scratch, await scratch.acquire());
  const keys = new OutputKeys(env);
  const secret = (continues ?? keys).lineageMac(utf8(SEED_LABEL));
  const seed = env.crypto.macKey(secret);
  wipe(secret);
  return {
    env,
    log: log.named('core'),
    config,
    seed,
    rows,
    keys,
    output: new Output(rows, keys),
    changes: new Changes(),
    writer: new Writer(env, config),
    converterOf: converters,
    isIncremental,
  };
}

async function addChanges(changes: Changes, { changed, signal }: ConversionInput, pace: Pace): Promise<void> {
  if (changed === undefined) return changes.addEverything();
  try {
    for await (const key of changed) {
      if (signal.aborted) throw signal.reason;
      changes.add('source', key);
      await pace();
    }
  } catch (error) {
    changes.addEverything();
    throw error;
  }
}
