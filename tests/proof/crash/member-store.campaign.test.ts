/** The store of a Raft member over real files and LevelDB: after power cuts, and with each of its files damaged. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { after, before, test } from 'node:test';
import { DamagedData } from '../../../core/src/storage/engine/engine.ts';
import { CountingStore } from '../../../core/src/storage/ledger/folder/testing/counting-store.ts';
import { isIntact } from '../../../core/src/storage/ledger/integrity/sum-check.ts';
import { openEmbeddedStore } from '../../../server/src/storage/embedded.ts';
import { systemEnv } from '../../../server/src/testing/system-env.ts';
import { sized } from '../../../tools/campaign.ts';
import { seededRandom } from '../fuzz/mutate.ts';
import { boundariesInTurn } from './boundaries.ts';
import { type Image, powerCut, withoutCut } from './disk.ts';
import type { Trace } from './trace.ts';
import { Tracer } from './traced.ts';

const IMAGES = sized({ gate: 60, proof: 600 });
const DAMAGES: Readonly<Record<string, (bytes: Buffer) => Buffer | undefined>> = {
  missing: () => undefined,
  'cut short': (bytes) => bytes.subarray(0, bytes.length >> 1),
  overwritten: (bytes) => Buffer.from(bytes).fill(0x55, 0, bytes.length >> 1),
};

const folder = mkdtempSync(join(existsSync('/dev/shm') ? '/dev/shm' : tmpdir(), 'holdfast-crash-member-'));
let trace: Trace;
let durable: readonly { readonly count: number; readonly time: number }[];

before(async () => {
  const data = join(folder, 'data');
  const tracer = new Tracer(join(folder, 'strace.out'), data);
  const [program = '', ...options] = tracer.launch.prefix ?? [];
  const writer = [process.execPath, join(import.meta.dirname, 'member-main.ts'), data];
  const { pid, status, stdout, stderr } = spawnSync(program, [...options, ...writer], { encoding: 'utf8' });
  assert.equal(status, 0, stderr);
  await tracer.ended(pid);
  trace = tracer.trace();
  durable = [...stdout.matchAll(/(\d+) (\d+)/g)].map(([, count, time]) => ({
    count: Number(count),
    time: Number(time),
  }));
});
after(() => rmSync(folder, { recursive: true, force: true }));

async function withStore<T>(files: Image['files'], work: (store: CountingStore) => Promise<T>): Promise<T> {
  const [path, env] = [join(folder, 'image'), systemEnv()];
  rmSync(path, { recursive: true, force: true });
  for (const [name, bytes] of files) {
    mkdirSync(dirname(join(path, name)), { recursive: true });
    writeFileSync(join(path, name), bytes);
  }
  const engine = await openEmbeddedStore(path, { type: 'raft', log: env.log }).catch((error: unknown) =>
    assert.fail(String(error)),
  );
  try {
    const store = await CountingStore.open(engine, env);
    return await work(store).finally(() => store.machine.index.pages.close());
  } finally {
    await engine.close();
  }
}

test(`each of ${IMAGES} power cuts leaves a member the state after one commit, the last synced one at the earliest`, async () => {
  const boundaries = boundariesInTurn(trace);
  assert.ok(boundaries.slice(0, IMAGES).some(({ kind }) => kind === 'synced'));
  for (let number = 0; number < IMAGES; number++) {
    const random = seededRandom(number);
    const at =
      (boundaries[number % boundaries.length]?.at ?? 0) +
      ([-1, -1, 0, random.below(12)][random.below(4)] ?? 0);
    const image = powerCut(trace, Math.min(at, trace.events.length - 1), random);
    const { count = 0 } = durable.findLast(({ time }) => time <= image.time) ?? {};
    assert.ok((await withStore(image.files, (store) => store.verified())) >= count, `image ${number}`);
  }
});

test('a member with any one file of its generation damaged has all its data, or knows that it needs a copy', async () => {
  const whole = withoutCut(trace);
  const outcomeOf = async ({ engine, machine }: CountingStore) => {
    const { rows, head } = machine.content;
    if (!(await isIntact(machine, async () => undefined))) return 'damaged';
    const values = await Promise.all([rows.applied, rows.dataRow('own/count')].map((row) => engine.get(row)));
    return [head.index, ...values.map((value) => Buffer.from(value ?? []))].join();
  };
  const allowed = ['damaged', await withStore(whole, outcomeOf)];
  const wrong: string[] = [];
  for (const [name, bytes] of whole) {
    if (!name.startsWith('generations/') || /LOCK|LOG/.test(name)) continue;
    for (const [how, damage] of Object.entries(DAMAGES)) {
      const [files, left] = [new Map(whole), damage(bytes)];
      if (left === undefined) files.delete(name);
      else files.set(name, left);
      const outcome = await withStore(files, outcomeOf).catch((error: unknown) =>
        error instanceof DamagedData ? 'damaged' : String(error),
      );
      if (!allowed.includes(outcome)) wrong.push(`${name} ${how}: ${outcome}`);
    }
  }
  assert.deepEqual(wrong, []);
});
