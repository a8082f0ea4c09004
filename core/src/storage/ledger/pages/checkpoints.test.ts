import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '../../../base/bytes.ts';
import { testEnv } from '../../../base/testing/env.ts';
import { VolumeDisk } from '../../engine/testing/memory-volume.ts';
import { openFolderEngine } from '../folder/testing/store.ts';
import { isIntact } from '../integrity/sum-check.ts';
import { Generations } from '../layout/generations.ts';
import { Checkpointer } from '../merkle/checkpointer.ts';
import { EMPTY_TRIE, TrieEdit } from '../merkle/trie.ts';
import { StateMachine } from '../state-machine.ts';
import { dice } from '../testing/world.ts';
import { PagedLayout } from './paged-layout.ts';
import { CHANGES_MAX, mayDefer } from './schedule.ts';

async function start() {
  const env = testEnv();
  const disk = { held: Promise.resolve() };
  const engine = await openFolderEngine(new VolumeDisk(), env, {
    segmentBytes: 1e6,
    beforeEffect: () => disk.held,
  });
  const fence = await engine.acquire();
  const machine = new StateMachine(
    engine,
    fence,
    env,
    await new Generations(new PagedLayout(engine), fence, env).open(),
  );
  const write = (keys: readonly string[], value?: string) =>
    machine.exclusive(() => {
      const draft = machine.draft();
      for (const key of keys) draft.write(key, value === undefined ? undefined : utf8(value));
      return machine.write(draft);
    });
  return { env, disk, machine, write, pages: machine.index.pages, checkpointer: new Checkpointer(machine) };
}

test('pages keep every key through insertions, deletions and changes of their depth', async () => {
  const { env, machine, write, pages, checkpointer } = await start();
  const next = dice(env);
  const depths = [];
  let [keys, made] = [[] as string[], 0];
  for (const [added, keptPercent] of [
    [40, 100],
    [20, 50],
    [300, 90],
    [700, 90],
    [50, 80],
    [0, 10],
    [3, 5],
  ] as const) {
    const kept = new Set(keys.filter(() => next(100) < keptPercent));
    await write(keys.filter((key) => !kept.has(key)));
    const fresh = Array.from({ length: added }, () => `shared/${'ä/'.repeat(next(6) ** 3)}${made++}`);
    keys = [...kept, ...fresh];
    await write([...fresh, ...keys.slice(0, 5)], `${made}`);
    for (const isWritten of [false, true]) {
      if (isWritten) await checkpointer.write();
      assert.deepEqual(
        await Promise.all(keys.map((key) => pages.keyOf('shared', machine.sha256(utf8(key))))),
        keys,
      );
    }
    assert.ok(await isIntact(machine, async () => undefined));
    depths.push(pages.stored?.shared.pages.depth);
  }
  assert.deepEqual(depths, [0, 0, 1, 2, 2, 1, 0]);
});

test('pages keep their keys when a checkpoint splits them in several batches', async () => {
  const { machine, write, pages, checkpointer } = await start();
  const keys = Array.from({ length: 12_300 }, (_, n) => `shared/${n}`);
  for (const part of [keys.slice(100), keys.slice(0, 100)]) {
    await write(part, '1');
    await checkpointer.write();
  }
  assert.equal(pages.stored?.shared.pages.depth, 3);
  assert.ok(await isIntact(machine, async () => undefined));
});

test('the first change to a page gives the same Merkle root and replaced hash as in memory', async () => {
  // With a bound of 16, all key hashes begin with the same digit.
  for (const [count, bound] of [
    [31, 256],
    [32, 256],
    [40, 256],
    [32, 16],
    [40, 16],
  ] as const) {
    const { machine, write, checkpointer } = await start();
    const hashOf = (text: string) => machine.sha256(utf8(text));
    const keys: string[] = [];
    for (let n = 0; keys.length < count + 2; n++)
      if ((hashOf(`shared/${n}`)[0] ?? 0) < bound) keys.push(`shared/${n}`);
    const memory = new TrieEdit(EMPTY_TRIE, machine.sha256);
    for (const key of keys.slice(2)) memory.set(hashOf(key), hashOf('old'));
    await write(keys.slice(2), 'old');
    await checkpointer.write();
    const [paged, expected] = [machine.content.shared, memory.finish()].map((trie) =>
      keys
        .map((key) => {
          const edit = new TrieEdit(trie, machine.sha256);
          return { edit, was: edit.set(hashOf(key), hashOf('new')) };
        })
        .map(({ edit, was }) => ({ was, root: edit.finish().root })),
    );
    assert.deepEqual(paged, expected);
  }
});

test('a backlog defers a checkpoint only within its bounds of memory and start time', () => {
  const periods = (entries: number) =>
    [1, 2, 3, 4, 5, 6, 7, 8].find((n) => !mayDefer(n * CHANGES_MAX, entries));
  assert.deepEqual([100_000, 800_000, 3_000_000, 10_000_000].map(periods), [8, 3, 1, 2]);
});

test('a deferred checkpoint is written when the backlog has ended, without a further commit', async () => {
  const { env, write, pages, checkpointer } = await start();
  await checkpointer.beforeBatch();
  await write(['shared/a'], '1');
  pages.noteChanges(CHANGES_MAX);
  checkpointer.review();
  assert.equal(await pages.exclusively(async () => pages.changes), CHANGES_MAX + 1);
  await env.clock.advance(1000);
  assert.equal(await pages.exclusively(async () => pages.changes), 0);
});

test('a backlog that outruns a checkpoint waits for it, but not for ever', async () => {
  const { env, disk, write, pages, checkpointer } = await start();
  await write(['shared/a'], '1');
  const slow = Promise.withResolvers<void>();
  disk.held = slow.promise;
  pages.noteChanges(CHANGES_MAX);
  checkpointer.review();
  await env.clock.advance(1);
  await checkpointer.beforeBatch();
  pages.noteChanges(CHANGES_MAX);
  const begun = env.clock.monotonic();
  const waited = checkpointer.beforeBatch().then(() => env.clock.monotonic() - begun);
  await env.clock.advance(250);
  assert.equal(await waited, 250);
  const last = checkpointer.beforeBatch();
  slow.resolve();
  await env.clock.advance(1);
  await last;
  assert.equal(pages.changes, CHANGES_MAX);
});
