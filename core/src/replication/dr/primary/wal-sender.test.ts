import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createScope } from '../../../base/scope.ts';
import { Session } from '../../skeleton/session.ts';
import { FileServer } from '../../sync/file-server.ts';
import { EMPTY_HELLO } from '../../testing/frames.ts';
import { alone } from '../../testing/pair.ts';
import { BULK_KINDS, channelOver, DR_CODEC, type Frame } from '../protocol/frames.ts';
import { WalSender } from './wal-sender.ts';

for (const first of [
  { kind: 'head-request', id: 1 },
  { kind: 'checkpoint-request', id: 1, format: 3 },
] as const) {
  test(`the log is kept from a ${first.kind} on, however often the head is requested later`, () =>
    keepsLog(first));
}

async function keepsLog(first: Frame): Promise<void> {
  const { a } = await alone();
  await a.write('k', 'v');
  const begin = a.ledger.head().index;
  const requests: (() => Promise<Frame | undefined>)[] = [
    async () => first,
    async () => {
      await a.write('k', 'w');
      return { kind: 'head-request', id: 2 };
    },
    async () => undefined,
  ];
  const responses: Frame[] = [];
  const connection = {
    remoteAddress: '',
    peerCertificate: new Uint8Array(),
    bytesSent: 0,
    bytesReceived: 0,
    hasFrame: () => false,
    send: async (bytes: Uint8Array) => {
      responses.push(DR_CODEC.decode(bytes));
    },
    receive: async () => {
      const frame = await requests.shift()?.();
      return frame && DR_CODEC.encode(frame);
    },
    close: () => undefined,
  };
  const sender = new WalSender({
    env: a.env,
    ledger: a.ledger,
    files: new FileServer(a.env, a.ledger, createScope()).connect('m'),
    ask: () => ({ leaseMs: undefined }),
    mode: () => ({ mode: 'async', since: 0 }),
    leaseAsked: undefined,
    isStrict: () => false,
    sealReport: () => undefined,
    reportsDigest: () => '',
    confirmed: () => undefined,
    connected: () => undefined,
    session: new Session(
      a.env,
      channelOver(connection, a.env),
      BULK_KINDS,
      'secondary',
      createScope().signal,
    ),
    hello: EMPTY_HELLO,
    self: () => ({ apiAddress: '', clusterAddresses: [] }),
    successorsAt: () => [],
    successor: () => undefined,
    encryptedRootKey: async () => undefined,
    answerRootKey: () => assert.fail('no root key is requested'),
  });
  await sender.run();
  assert.deepEqual(
    responses.map((frame) => frame.kind === 'head-answer' && frame.head.index),
    [first.kind === 'head-request' && begin, begin + 1],
  );
  assert.equal(sender.view().pinned, begin + 1);
  assert.equal(sender.view().connected, false);
}
