/** A smoke run of every target, and tests that the engine finds planted bugs. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ASKED, casesAmong, SEED } from '../../../tools/campaign.ts';
import { fuzz, tryLarge, workMs } from './engine.ts';
import { EVENT_FILTER } from './event-filter.ts';
import { seed, type Target } from './target.ts';
import { TARGETS, WATCHED } from './targets.ts';
import { uncountedMs } from './uncounted.ts';

const SMOKE_EXECS = 30_000;
const LARGE_BYTES_MIN = 60_000;
/**
 * The limit is 20 ms, which a run with `--count` enforces. Some large inputs take half of that or more, and a test must not fail on a
 * slow machine. This limit still catches superlinear cost, which takes seconds.
 */
const LARGE_MS_MAX = 200;

// First of all: the engine's counters make the code under test slower.
for (const target of casesAmong(TARGETS)) {
  test(`${target.name}: inputs of the maximum size neither block nor retain many times their size`, async () => {
    assert.ok(target.large.some(({ length }) => length >= LARGE_BYTES_MIN));
    assert.deepEqual(await tryLarge(target, ASKED?.count ? undefined : LARGE_MS_MAX), []);
  });
}

for (const target of casesAmong(TARGETS)) {
  test(`${target.name}: throws only declared refusals, does not block, and bounds its memory`, async () => {
    const execs = ASKED?.count ?? Math.ceil(SMOKE_EXECS / (target.cost ?? 1));
    const report = await fuzz(target, { seed: SEED, execs, watch: WATCHED, measure: uncountedMs });
    assert.deepEqual(report.findings, []);
    assert.equal(report.execs, execs);
    assert.ok(report.refused < report.execs, 'every input was refused: the seeds are not valid');
  });
}

/** Keeps this thread at work, however little of the processor it gets. */
function work(ms: number): void {
  const before = process.threadCpuUsage();
  for (let done = 0; done < ms * 1000;) {
    const { user, system } = process.threadCpuUsage(before);
    done = user + system;
  }
}

const PLANTED = { watch: ['fuzz.campaign.test.ts'], measure: workMs };

function planted(run: Target['run']): Target {
  return {
    name: 'planted',
    seeds: [seed('ab')],
    dictionary: ['xy'],
    run,
    refuses: (f) => f instanceof SyntaxError,
    inputBytesMax: 4096,
    large: [],
  };
}

test('the engine finds a crash that needs a word of the dictionary', async () => {
  const report = await fuzz(
    planted((input) => {
      if (Buffer.from(input).includes('xyxy')) throw new TypeError('planted');
    }),
    { seed: 1, execs: 20_000, ...PLANTED },
  );
  assert.equal(report.findings[0]?.kind, 'crash');
  assert.match(report.findings[0]?.detail ?? '', /planted/);
});

test('the engine finds an input that blocks', async () => {
  const report = await fuzz(
    planted((input) => {
      if (input.length > 200) work(30);
    }),
    { seed: 1, execs: 5000, ...PLANTED },
  );
  assert.equal(report.findings[0]?.kind, 'slow');
});

test('a new thread measures the work of a target', async () => {
  const [large = seed('')] = EVENT_FILTER.large.slice(-2);
  assert.ok((await uncountedMs(EVENT_FILTER, large)) > 0);
  await assert.rejects(
    uncountedMs(
      planted(() => {}),
      large,
    ),
    /unknown target planted/,
  );
});

test('the engine finds a large input that is kept many times over, and one that blocks', async () => {
  const large = [new Uint8Array(1024 * 1024)];
  const hoards = planted((input) => new Uint8Array(16 * input.length));
  const blocks = planted(() => work(30));
  assert.deepEqual(
    await Array.fromAsync([hoards, blocks], async (target) =>
      (await tryLarge({ ...target, large })).map(({ kind }) => kind),
    ),
    [['memory'], ['slow']],
  );
});

test('declared refusals are no findings', async () => {
  const report = await fuzz(
    planted(() => {
      throw new SyntaxError('declared');
    }),
    { seed: 1, execs: 1000, ...PLANTED },
  );
  assert.deepEqual([report.findings.length, report.refused], [0, 1000]);
});
