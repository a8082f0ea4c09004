import assert from 'node:assert/strict';
import { test } from 'node:test';
import { toHex } from '../../base/bytes.ts';
import { createScope } from '../../base/scope.ts';
import { testEnv } from '../../base/testing/env.ts';
import { VolumeDisk } from '../../storage/engine/testing/memory-volume.ts';
import { openFolderEngine } from '../../storage/ledger/folder/testing/store.ts';
import { openLedger } from '../../storage/ledger/open.ts';
import { write } from '../../storage/ledger/testing/world.ts';
import { MalformedFrame } from '../link/frames/wire.ts';
import type { CheckpointRequest } from './file-frames.ts';
import { FileServer } from './file-server.ts';

const PIECE = { kind: 'piece-request', id: 2, bytes: 10 } as const;

async function serving() {
  const [env, disk] = [testEnv('files'), new VolumeDisk()];
  const engine = await openFolderEngine(disk, env);
  const ledger = await openLedger(engine, await engine.acquire(), env);
  await write(ledger, { 'shared/key': 'value' });
  const copies = ledger.fileCopies();
  const scope = createScope();
  const server = new FileServer(env, ledger, scope);
  const connect = (secondary = 'b') => {
    const connection = server.connect(secondary);
    const checkpoint = async (more: Partial<CheckpointRequest> = {}) => {
      const answer = await connection.checkpoint({
        kind: 'checkpoint-request',
        id: 1,
        format: copies?.format ?? 0,
        ...more,
      });
      assert.equal(answer.kind, 'checkpoint-answer');
      return answer;
    };
    const piece = async () => {
      const answer = await connection.piece(PIECE);
      assert.equal(answer.kind, 'piece-answer');
      return toHex(answer.piece);
    };
    return { checkpoint, piece, release: connection.release };
  };
  const hasLinks = () => [...disk.files.keys()].some((path) => path.startsWith('generations/exports/'));
  return { env, disk, scope, connect, hasLinks };
}

test('a connection gets one checkpoint, and no piece before it', async () => {
  const { checkpoint, piece } = (await serving()).connect();
  await assert.rejects(piece(), MalformedFrame);
  await checkpoint();
  await assert.rejects(checkpoint(), MalformedFrame);
});

test('another format, and a checkpoint that fails, get no files', async () => {
  const { disk, connect, hasLinks } = await serving();
  assert.equal((await connect().checkpoint({ format: 99 })).checkpoint, undefined);
  disk.isFull = true;
  assert.deepEqual([(await connect().checkpoint()).checkpoint, hasLinks()], [undefined, false]);
});

test('the next connection of the same secondary resumes at any offset that was sent, and ends the former one', async () => {
  const { connect } = await serving();
  const first = connect();
  const { name = '' } = await first.checkpoint();
  const pieces = [];
  for (let n = 0; n < 20; n++) pieces.push(await first.piece());
  const sent = pieces.join('');
  assert.notEqual((await connect('c').checkpoint({ resume: { name, offset: 0 } })).name, name);
  const second = connect();
  assert.equal((await second.checkpoint({ resume: { name, offset: 7 } })).name, name);
  let resumed = '';
  while (resumed.length < sent.length - 14) resumed += await second.piece();
  assert.ok(resumed.startsWith(sent.slice(14)));
  await assert.rejects(first.piece(), /has been released/);
  assert.notEqual((await connect().checkpoint({ resume: { name, offset: 10_000 } })).name, name);
});

test('a checkpoint is released five minutes after the last request', async () => {
  const { env, connect, hasLinks } = await serving();
  const { checkpoint, piece } = connect();
  await checkpoint();
  await env.clock.advance(200_000);
  await piece();
  for (const isKept of [true, false]) {
    await env.clock.advance(200_000);
    assert.equal(hasLinks(), isKept);
  }
});

for (const end of ['its release', 'the end of the role'])
  test(`a checkpoint that is ready only after ${end} is released`, async () => {
    const { scope, connect, hasLinks } = await serving();
    const { checkpoint, release } = connect();
    await Promise.all([checkpoint(), end === 'its release' ? release() : scope.end()]);
    assert.equal(hasLinks(), false);
  });
