/** A smoke run of every target, and proof that the engine finds what it is for. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { test } from 'node:test';
import { Worker } from 'node:worker_threads';
import { SEED } from '../../../tools/campaign.ts';
import { type Finding, fuzz, tryLarge } from './engine.ts';
import { seed, type Target } from './target.ts';
import { TARGETS, WATCHED } from './targets.ts';

const SMOKE_EXECS = 30_000;
const LARGE_BYTES_MIN = 60_000;
/**
 * The rule is 20 ms, which `npm run fuzz` holds to. Some large inputs take half of it or more, and a test must not fail
 * on a slow machine: it notices what grows faster than its input, which takes seconds.
 */
const LARGE_MS_MAX = 200;

// First of all: the engine's counters make the code under test slower.
for (const target of TARGETS) {
  test(`${target.name}: inputs as large as they come neither block nor are kept many times over`, async () => {
    assert.ok(target.large.some(({ length }) => length >= LARGE_BYTES_MIN));
    assert.deepEqual(await tryLarge(target, LARGE_MS_MAX), []);
  });
}

for (const target of TARGETS) {
  test(`${target.name}: nothing but declared refusals, no block, no hoarding`, async () => {
    const execs = Math.ceil(SMOKE_EXECS / (target.cost ?? 1));
    const report = await fuzz(target, { seed: SEED, execs, watch: WATCHED });
    assert.deepEqual((await Array.fromAsync(report.findings, confirmed)).flat(), []);
    assert.equal(report.execs, execs);
    assert.ok(report.refused < report.execs, 'every input was refused: the seeds are not valid');
  });
}

/** Measures a slow input again in a new thread, where V8 counts no blocks. The counters make some code ten times as slow. */
async function confirmed(finding: Finding): Promise<readonly Finding[]> {
  if (finding.kind !== 'slow') return [finding];
  const source = `
    import { parentPort, workerData } from 'node:worker_threads';
    import { tryLarge } from '${import.meta.resolve('./engine.ts')}';
    import { TARGETS } from '${import.meta.resolve('./targets.ts')}';
    const target = TARGETS.find(({ name }) => name === workerData.target);
    parentPort.postMessage(await tryLarge({ ...target, large: [Buffer.from(workerData.input, 'base64')] }));`;
  const url = new URL(`data:text/javascript,${encodeURIComponent(source)}`);
  await using worker = new Worker(url, { workerData: finding, execArgv: [] });
  const [findings] = await once(worker, 'message');
  return findings;
}

/** Keeps this thread at work, however little of the processor it gets. */
function work(ms: number): void {
  const before = process.threadCpuUsage();
  for (let done = 0; done < ms * 1000; ) {
    const { user, system } = process.threadCpuUsage(before);
    done = user + system;
  }
}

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
    { seed: 1, execs: 20_000, watch: ['fuzz.campaign.test.ts'] },
  );
  assert.equal(report.findings[0]?.kind, 'crash');
  assert.match(report.findings[0]?.detail ?? '', /planted/);
});

test('the engine finds an input that blocks', async () => {
  const report = await fuzz(
    planted((input) => {
      if (input.length > 200) work(30);
    }),
    { seed: 1, execs: 5000, watch: ['fuzz.campaign.test.ts'] },
  );
  assert.equal(report.findings[0]?.kind, 'slow');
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
    { seed: 1, execs: 1000, watch: ['fuzz.campaign.test.ts'] },
  );
  assert.deepEqual([report.findings.length, report.refused], [0, 1000]);
});
