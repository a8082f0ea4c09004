import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { duplexPair } from 'node:stream';
import { test } from 'node:test';
import type { TLSSocket } from 'node:tls';
import { EMPTY } from '@holdfast/core/base/bytes';
import type { Timers } from '@holdfast/core/base/env';
import { Fault } from '@holdfast/core/base/refusal';
import { orAborted } from '@holdfast/core/base/scope';
import type { FileExport } from '@holdfast/core/storage/ledger/copy/by-files';
import { FrameSocket } from '../../cluster/frame-socket.ts';
import { systemTimers } from '../../process/system-env.ts';
import { EtcdWorld } from '../../storage/etcd/testing/world.ts';
import { pause } from '../../storage/etcd/time.ts';
import { requestCopy, sendCopy } from './copy-channel.ts';
import { MemoryCopy, readFiles } from './testing/copies.ts';

const FILES = [randomBytes(10), randomBytes(6 * 1024 * 1024 + 1), Buffer.alloc(0), randomBytes(5)];

function connected() {
  const world = new EtcdWorld();
  const cancel = new AbortController();
  const timers: Timers = {
    ...systemTimers(),
    sleep: (ms, signal) => (signal ? orAborted(pause(world, ms), signal) : pause(world, ms)),
  };
  const sides = duplexPair();
  const channel = (side: 0 | 1) => {
    sides[side].once('close', () => sides[1 - side]?.destroy());
    // A FrameSocket uses nothing else that a stream lacks.
    const socket = Object.assign(sides[side], { setNoDelay() {}, setKeepAlive() {} }) as unknown as TLSSocket;
    return { connection: new FrameSocket(socket, 'node', EMPTY), timers, multiplier: 1 };
  };
  const [sender, receiver] = [channel(0), channel(1)];
  return {
    world,
    cancel,
    source: new MemoryCopy(FILES),
    send: (exportCopy: () => Promise<FileExport>) => sendCopy(sender, exportCopy),
    request: () => world.run(requestCopy(receiver, undefined, cancel.signal)),
  };
}

test('an export that takes minutes arrives whole, and is released', async () => {
  const { world, source, send, request } = connected();
  const sent = send(() => pause(world, 120_000).then(() => source));
  const copy = await request();
  assert.deepEqual(await readFiles(copy), FILES);
  await copy.release();
  await sent;
  assert.ok(source.isReleased);
});

test('a receiver that stops reading holds the export back, and then loses it', async () => {
  const { world, source, send, request } = connected();
  const stalled = assert.rejects(
    send(async () => source),
    /receiver has stalled/,
  );
  const copy = await request();
  await world.run(stalled);
  assert.ok(source.isReleased && source.left.length > 0);
  await assert.rejects(readFiles(copy), /closed before the end/);
});

test('a sender that is silent, stuck or unable is a fault', async () => {
  await assert.rejects(connected().request(), /has stalled/);
  const [stuck, unable] = [connected(), connected()];
  void stuck.send(() => new Promise(() => undefined));
  await assert.rejects(stuck.request(), /has stalled/);
  void unable.send(() => Promise.reject(new Fault('no such swap')));
  await assert.rejects(unable.request(), /cannot send a copy: no such swap/);
});

test('an export that ends after its request was cancelled is released', async () => {
  const { world, cancel, source, send, request } = connected();
  const failed = assert.rejects(
    send(() => pause(world, 1000).then(() => source)),
    Fault,
  );
  world.after(500, () => cancel.abort());
  await assert.rejects(request(), Fault);
  await world.run(failed);
  assert.ok(source.isReleased);
});
