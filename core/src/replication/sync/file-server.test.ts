import assert from 'node:assert/strict';
import { test } from 'node:test';
import { testEnv } from '../../base/testing/env.ts';
import { VolumeDisk } from '../../storage/engine/testing/memory-volume.ts';
import { openFolderEngine } from '../../storage/ledger/folder/testing/store.ts';
import { openLedger } from '../../storage/ledger/open.ts';
import { write } from '../../storage/ledger/testing/world.ts';
import { MalformedFrame } from '../link/frames/wire.ts';
import { FileServer } from './file-server.ts';

const PIECE = { kind: 'piece-request', id: 2, bytes: 10 } as const;

async function serving() {
  const [env, disk] = [testEnv('files'), new VolumeDisk()];
  const engine = await openFolderEngine(disk, env);
  const ledger = await openLedger(engine, await engine.acquire(), env);
  await write(ledger, { 'shared/key': 'value' });
  const copies = ledger.fileCopies();
  const server = new FileServer({ clock: env.clock, log: env.log, copies, secondary: 'b' });
  const checkpoint = (format = copies?.format ?? 0) =>
    server.checkpoint({ kind: 'checkpoint-request', id: 1, format });
  const hasLinks = () => [...disk.files.keys()].some((path) => path.startsWith('generations/exports/'));
  return { env, disk, server, checkpoint, hasLinks };
}

test('a connection gets one checkpoint, and no piece before it', async () => {
  const { server, checkpoint } = await serving();
  await assert.rejects(server.piece(PIECE), MalformedFrame);
  await checkpoint();
  await assert.rejects(checkpoint(), MalformedFrame);
});

test('another format, and a checkpoint that fails, get no files', async () => {
  const none = { kind: 'checkpoint-answer', id: 1, checkpoint: undefined };
  assert.deepEqual(await (await serving()).checkpoint(99), none);
  const { disk, checkpoint, hasLinks } = await serving();
  disk.isFull = true;
  assert.deepEqual([await checkpoint(), hasLinks()], [none, false]);
});

test('a checkpoint is released a minute after the last request', async () => {
  const { env, server, checkpoint, hasLinks } = await serving();
  await checkpoint();
  await env.clock.advance(50_000);
  await server.piece(PIECE);
  for (const isKept of [true, false]) {
    await env.clock.advance(50_000);
    await server.releaseIfIdle();
    assert.equal(hasLinks(), isKept);
  }
});

test('a checkpoint that is ready only after its connection has ended is released', async () => {
  const { server, checkpoint, hasLinks } = await serving();
  await Promise.all([checkpoint(), server.release()]);
  assert.equal(hasLinks(), false);
});
