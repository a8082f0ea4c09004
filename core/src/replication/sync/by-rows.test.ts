import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '../../base/bytes.ts';
import { Fault } from '../../base/refusal.ts';
import { createScope } from '../../base/scope.ts';
import { contents, open, tamper, write } from '../../storage/ledger/testing/world.ts';
import { SyncRequests } from './client.ts';
import type { SyncRequest } from './frames.ts';
import { runSync } from './merkle-sync.ts';
import { newProgress } from './progress.ts';
import { serveSyncRequest } from './server.ts';

const ENTRIES = 2500;

/** A primary with two pages of entries, and an empty ledger that syncs from it. `between` runs after each page. */
async function joining() {
  const primary = await open();
  await write(
    primary.ledger,
    Object.fromEntries(Array.from({ length: ENTRIES }, (_, i) => [`shared/k${i}`, `${i}`])),
  );
  const ledger = await (await open()).ledger.stage();
  const seen = { asked: [] as SyncRequest['kind'][], entries: 0 };
  const sync = async (between?: () => Promise<unknown>) => {
    const client: SyncRequests = new SyncRequests((request) => {
      seen.asked.push(request.kind);
      return serveSyncRequest(primary.ledger, request, async (frame) => {
        await client.deliver(frame);
        if (frame.kind !== 'entries-answer') return;
        seen.entries += frame.entries.length;
        if (frame.more) await between?.();
      });
    });
    const progress = newProgress(0);
    await runSync(
      primary.env,
      { ledger, disks: { ledger }, primary: client, progress, bytesPerSecond: 0 },
      createScope().signal,
    );
    assert.deepEqual(ledger.head(), primary.ledger.head());
    assert.deepEqual(await contents(ledger), await contents(primary.ledger));
    assert.deepEqual((await ledger.verify()).corrupted, []);
    return progress;
  };
  return { primary, ledger, seen, sync };
}

test('a first copy takes one request and one round, while the primary writes before and after its position', async () => {
  const { primary, seen, sync } = await joining();
  const changes = {
    'local/new': 'x',
    'shared/k0': undefined,
    'shared/k1': 'x',
    'shared/k998': undefined,
    'shared/z': 'x',
  };
  const { round, done, total } = await sync(() => write(primary.ledger, changes));
  assert.deepEqual(
    seen.asked.filter((kind) => /scan|fetch|range/.test(kind)),
    ['scan-request'],
  );
  assert.deepEqual([round, done], [1, total]);
});

test('a copy that was cut off fetches only what it lacks', async () => {
  const { primary, seen, sync } = await joining();
  await assert.rejects(
    sync(() => Promise.reject(new Fault('cut'))),
    /cut/,
  );
  await write(primary.ledger, { 'shared/k0': undefined, 'shared/k1': 'changed' });
  await sync();
  // Besides: the history of epochs, and the changed entry once more.
  assert.equal(seen.entries, ENTRIES + 2);
});

test('a copy of a value that is corrupt on the primary never settles', async () => {
  const { primary, ledger, sync } = await joining();
  await tamper(primary.disk, [{ key: 'g/1/data/shared/k7', value: utf8('rotten') }]);
  await assert.rejects(sync(), /damaged/);
  assert.equal(ledger.repairing(), true);
});
