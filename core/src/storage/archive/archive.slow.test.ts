import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Bytes, concat, text, utf8 } from '../../base/bytes.ts';
import { Refusal } from '../../base/refusal.ts';
import { testEnv } from '../../base/testing/env.ts';
import { LAYOUT_PAIRS, LAYOUTS, type Layout, openStore } from '../../testing/stores.ts';
import type { StorageEngine } from '../engine/engine.ts';
import type { Ledger } from '../ledger/ledger.ts';
import { openLedger } from '../ledger/open.ts';
import { wrapped, write } from '../ledger/testing/world.ts';
import { encodeMessages as joined, type Message, messagesIn } from './message.ts';
import { readState } from './read.ts';
import { sumOfPiece } from './scan-check.ts';
import { writeState } from './write.ts';

const env = testEnv('archive');
const { sha256 } = env.crypto;
const OWN = [{ key: 'own/role', value: utf8('a role') }];

async function newLedger(layout: Layout = 'rows'): Promise<Ledger> {
  const engine = await openStore(layout, env);
  return openLedger(engine, await engine.acquire(), env);
}

const put = (ledger: Ledger, key: string, value: string | undefined) => write(ledger, { [key]: value });

/** Opens an epoch, then writes `count` entries. */
async function filled(count: number, layout?: Layout): Promise<Ledger> {
  const ledger = await newLedger(layout);
  const epoch = {
    counter: 1,
    id: 'a'.repeat(32),
    clusterId: 'c',
    fromIndex: 1,
    fromHash: '0'.repeat(64),
    time: 5,
  };
  await ledger.openEpoch(epoch, ledger.begin());
  for (let i = 0; i < count; i++)
    await put(ledger, `${i % 3 === 0 ? 'local' : 'shared'}/k/${i}`, `value ${i}`);
  return ledger;
}

const facts = { env, software: '0.1.0', own: async () => OWN, ended: () => undefined };

async function saved(ledger: Ledger, between: () => Promise<void> = async () => undefined): Promise<Bytes> {
  const pieces: Bytes[] = [];
  for await (const piece of writeState(ledger, facts)) {
    pieces.push(piece);
    await between();
  }
  return concat(...pieces);
}

async function* inPieces(bytes: Bytes, size: number): AsyncGenerator<Bytes> {
  for (let at = 0; at < bytes.length; at += size) yield bytes.subarray(at, at + size);
}

async function restored(bytes: Bytes, layout?: Layout, size = 1000) {
  const ledger = await newLedger(layout);
  const staged = await ledger.stage();
  return { staged, read: await readState(staged, sha256, inPieces(bytes, size)) };
}

async function refusal(bytes: Bytes): Promise<string> {
  try {
    await restored(bytes);
  } catch (error) {
    assert.ok(error instanceof Refusal && error.status === 400, String(error));
    return error.message;
  }
  throw new Error('it was taken');
}

async function messagesOf(bytes: Bytes): Promise<Message[]> {
  const messages: Message[] = [];
  for await (const { name, value } of messagesIn(inPieces(bytes, 777)))
    messages.push({ name, value: value.slice() });
  return messages;
}

for (const [from, to] of LAYOUT_PAIRS)
  test(`a saved state is restored with the same head, however the bytes are chunked (${from} to ${to})`, async () => {
    const ledger = await filled(300, from);
    const bytes = await saved(ledger);
    for (const size of [1, 1000, bytes.length]) {
      const { staged, read } = await restored(bytes, to, size);
      assert.deepEqual(staged.head(), ledger.head());
      assert.deepEqual(staged.epochs(), ledger.epochs());
      assert.deepEqual((await staged.verify()).corrupted, []);
      assert.equal(read.entries, 301);
      assert.deepEqual(read.own, OWN);
      assert.equal(text((await staged.begin().get('shared/k/7')) ?? utf8('')), 'value 7');
    }
  });

test('what is written while a snapshot is taken is in it, up to its head', async () => {
  const ledger = await filled(3000);
  // Large values fill several pieces, so that writes can happen between them.
  for (let i = 0; i < 40; i++) await put(ledger, `shared/large/${i}`, 'x'.repeat(30_000));
  let round = 0;
  const bytes = await saved(ledger, async () => {
    round += 1;
    for (let i = 0; i < 50; i++) {
      await put(
        ledger,
        `shared/k/${(round * 37 + i * 61) % 3000}`,
        i % 5 === 0 ? undefined : `round ${round}`,
      );
      await put(ledger, `local/new/${round}/${i}`, 'new');
    }
  });
  assert.ok(round > 3, `${round} pieces`);
  const { staged } = await restored(bytes);
  const { index } = staged.head();
  assert.ok(index > 3041 && index <= ledger.head().index);
  const verdict = await staged.verify();
  assert.equal(verdict.root, staged.head().root);
  const [record] = await ledger.read(index, 1);
  assert.equal(record?.hash, staged.head().hash);
});

for (const layout of LAYOUTS)
  test(`entries that leave the order of their keys come back too (${layout})`, async () => {
    const ledger = await filled(700);
    const messages = await messagesOf(await saved(ledger));
    messages.splice(600, 0, ...messages.splice(5, 1));
    assert.deepEqual((await restored(joined(messages), layout)).staged.head(), ledger.head());
  });

test('a state that is cut off, changed, foreign, empty or of another version is refused with the cause', async () => {
  const bytes = await saved(await filled(50));
  const messages = await messagesOf(bytes);
  assert.match(await refusal(new Uint8Array(0)), /empty/);
  assert.match(await refusal(joined(messages.slice(0, -1))), /incomplete/);
  assert.match(await refusal(bytes.subarray(0, bytes.length - 5)), /damaged/);
  assert.match(await refusal(joined(messages.slice(1))), /another program/);
  const other = { name: 'holdfast/begin', value: utf8('{"format":4}') };
  assert.match(
    await refusal(joined([other, ...messages.slice(1)])),
    /format 4, this version reads formats up to 3/,
  );
  // A missing entry, a changed value, a key that no cluster replicates: each with the trailer of the original.
  const at = messages.findIndex(({ name }) => name.startsWith('shared/k/'));
  assert.match(await refusal(joined(messages.toSpliced(at, 1))), /damaged/);
  const changed = { name: messages[at]?.name ?? '', value: utf8('another') };
  assert.match(await refusal(joined(messages.with(at, changed))), /damaged/);
  assert.match(await refusal(joined(messages.with(at, { ...changed, name: 'other/role' }))), /damaged/);
});

test('no single-byte change of a state restores different data', async () => {
  const original = await filled(8);
  const bytes = await saved(original);
  for (let at = 0; at < bytes.length; at++) {
    const changed = bytes.slice();
    changed[at] = (changed[at] ?? 0) ^ 0x01;
    const taken = await restored(changed).then(
      ({ staged }) => staged.verify(),
      (error: unknown) => assert.ok(error instanceof Refusal, `byte ${at}: ${error}`),
    );
    // What describes the data, such as the time of the head, is covered by the checksums of the file.
    if (taken !== undefined) assert.equal(taken.root, original.head().root, `byte ${at}`);
  }
});

/** A ledger whose storage the test can reach, and which runs `reading` around each read of a page of entries. */
async function exposed(
  layout: Layout,
  reading: (read: () => Promise<void>) => Promise<void> = (read) => read(),
) {
  const engine = await openStore(layout, env);
  const fence = await engine.acquire();
  const watched = wrapped(engine, {
    folders: engine.folders,
    limits: { ...engine.limits, rangeEntriesMax: 16 },
    async range(range) {
      if (!range.from.includes('/data/shared/')) return engine.range(range);
      let rows: Awaited<ReturnType<StorageEngine['range']>> = [];
      await reading(async () => {
        rows = await engine.range(range);
      });
      return rows;
    },
  });
  const store = (key: string, value: string | undefined) =>
    engine.commit([{ key: `g/1/data/${key}`, value: value === undefined ? undefined : utf8(value) }], fence);
  return { ledger: await openLedger(watched, fence, env), store };
}

for (const layout of LAYOUTS)
  test(`a damaged, missing, stray or misplaced entry fails the snapshot, so that no unrestorable file is created (${layout})`, async () => {
    const damages: readonly [Readonly<Record<string, string | undefined>>, RegExp][] = [
      [{ 'shared/a': 'rotten' }, /damaged: it differs/],
      [{ 'shared/a': undefined }, /damaged: 1 entries of the Merkle tree are missing/],
      [{ 'shared/c': 'stray' }, /damaged: it differs/],
      [{ 'shared/a': undefined, 'shared/c': 'A' }, /damaged: it differs/],
      [{ 'shared/a': 'B', 'shared/b': 'A' }, /damaged: it differs/],
    ];
    for (const [rows, cause] of damages) {
      const { ledger, store } = await exposed(layout);
      await put(ledger, 'shared/a', 'A');
      await put(ledger, 'shared/b', 'B');
      for (const [key, value] of Object.entries(rows)) await store(key, value);
      await assert.rejects(saved(ledger), cause);
      assert.equal(ledger.logReaders.size, 0);
    }
  });

for (const [from, to] of LAYOUT_PAIRS)
  test(`commits continue while a page is read, and the snapshot is exact whichever value the page has (${from} to ${to})`, async () => {
    let writes = 0;
    const writeSome = async () => {
      for (const end = writes + 20; writes < end; writes++)
        await put(ledger, `shared/k/${(writes * 37) % 101}`, writes % 4 === 0 ? undefined : `${writes}`);
    };
    const { ledger } = await exposed(from, async (read) => {
      await writeSome();
      await read();
      await writeSome();
    });
    for (let i = 0; i < 80; i++) await put(ledger, `shared/k/${i}`, i % 7 === 0 ? '' : 'first');
    const { staged } = await restored(await saved(ledger), to);
    assert.ok(writes >= 200, `${writes} writes`);
    assert.deepEqual(staged.head(), ledger.head());
  });

test('a snapshot tells retention which WAL entries it still needs', async () => {
  const ledger = await filled(5);
  const needs = new Set<number>();
  await saved(ledger, async () => {
    for (const reader of ledger.logReaders) needs.add(reader.needs);
  });
  assert.deepEqual([[...needs], ledger.logReaders.size], [[ledger.head().index + 1], 0]);
});

test('the entries of a large snapshot are hashed on the thread, whose sums and failures count', async () => {
  const ledger = await newLedger();
  for (let first = 0; first < 10_000; first += 500) {
    const transaction = ledger.begin();
    for (let i = first; i < first + 500; i++) transaction.put(`shared/k/${i}`, utf8('value'));
    await ledger.commit(transaction);
  }
  const save = async (sumOnThread: (piece: Bytes) => Promise<Int32Array>) => {
    for await (const _ of writeState(ledger, { ...facts, env: { ...env, sumOnThread } }));
  };
  await save(async (piece) => sumOfPiece(piece, sha256));
  await assert.rejects(
    save(async () => sumOfPiece(new Uint8Array(0), sha256)),
    /10001 entries .* are missing/,
  );
  await assert.rejects(
    save(() => Promise.reject(new Error('the thread exited'))),
    /the thread exited/,
  );
});

test('no snapshot is taken of data that a repair is replacing', async () => {
  const ledger = await filled(5);
  await ledger.beginRepair();
  await assert.rejects(saved(ledger), { status: 503 });
});
