import assert from 'node:assert/strict';
import { test } from 'node:test';
import { toBase64, toHex } from '../../base/bytes.ts';
import { createScope } from '../../base/scope.ts';
import { testEnv } from '../../base/testing/env.ts';
import { contents, open, write } from '../../storage/ledger/testing/world.ts';
import { SyncRequests } from '../sync/client.ts';
import { SYNC_FRAMES, type SyncRequest, type SyncResponse } from '../sync/frames.ts';
import { runSync } from '../sync/merkle-sync.ts';
import { newProgress } from '../sync/progress.ts';
import { serveSyncRequest } from '../sync/server.ts';
import { MemoryNetwork } from '../testing/memory-network.ts';
import { type ClientProtocol, dial, RefusedByPrimary } from './dial.ts';
import { createSecondaryLeaf, createSetCa } from './enroll/ca.ts';
import { storeCertificate, storeKeyPair } from './enroll/credentials.ts';
import { expectFrame, FrameChannel } from './frames/channel.ts';
import { FrameCodec } from './frames/codec.ts';
import * as fields from './frames/fields.ts';
import { type Connection, NotServing } from './network.ts';
import type { PrimaryLink } from './primary-link.ts';

/** A protocol other than DR's: one frame of its own, and the sync frames. */
const GREETING = fields.frame(1, 'greeting', { text: fields.text });
type Frame = fields.Of<typeof GREETING> | SyncRequest | SyncResponse;
const CODEC = new FrameCodec<Frame>([GREETING, ...SYNC_FRAMES]);
const WAIT_MS = 1000;

function protocol(text: string): ClientProtocol<Frame, void> {
  return {
    alpn: 'other',
    codec: CODEC,
    hello: () => ({ kind: 'greeting', text }),
    welcomeIn(response) {
      const said = expectFrame(response, 'greeting').text;
      if (said !== 'welcome') throw new RefusedByPrimary(said, true);
    },
  };
}

async function each(channel: FrameChannel<Frame>, handle: (frame: Frame) => Promise<void>): Promise<void> {
  for (
    let frame = await channel.receiveWithin(WAIT_MS);
    frame;
    frame = await channel.receiveWithin(WAIT_MS)
  ) {
    await handle(frame);
  }
}

async function primaryAndLink() {
  const env = testEnv();
  const { ledger } = await open();
  const network = new MemoryNetwork(env.timers);
  const { authority, server } = await createSetCa(env, 'set');
  const greetings: string[] = [];
  const accept = (connection: Connection) => {
    const channel = new FrameChannel(connection, CODEC, env);
    void each(channel, (frame) => {
      if (frame.kind !== 'greeting')
        return serveSyncRequest(ledger, frame as SyncRequest, (part) => channel.send(part));
      greetings.push(frame.text);
      return channel.send({ kind: 'greeting', text: frame.text === 'hello' ? 'welcome' : 'go away' });
    });
  };
  const material = () => ({ identity: server, authority: authority.certificate });
  await network.at('a:8201').listen({ alpn: 'other', material, accept });
  const link: PrimaryLink = {
    secondaryId: 'b',
    primaryAddress: 'down:8201',
    knownAddresses: ['a:8201', 'down-too:8201'],
    primaryClusterId: '',
    primaryApiAddress: '',
    authority: toBase64(authority.certificate),
    primaryPin: toHex(env.crypto.spkiFingerprint(server.certificate)),
    identity: storeCertificate(await createSecondaryLeaf(env, authority, 'b')),
    packageKey: storeKeyPair(env.crypto.x25519Generate()),
  };
  return { env, ledger, link, greetings, network: network.at('b:8201'), signal: createScope().signal };
}

test('a protocol with its own frame table dials a primary and syncs from it', async () => {
  const { env, ledger: theirs, link, network, signal } = await primaryAndLink();
  await write(theirs, { 'shared/a': '1', 'local/b': '2' });
  const { channel } = await dial(env, network, link, protocol('hello'), signal);
  const primary = new SyncRequests((request) => channel.send(request));
  const reading = each(channel, (frame) => primary.deliver(frame as SyncResponse));
  const { ledger } = await open();
  await write(ledger, { 'shared/a': 'other', 'shared/extra': '3' });
  await runSync(
    env,
    { ledger, disks: { ledger }, primary, progress: newProgress(0), bytesPerSecond: 0 },
    signal,
  );
  assert.deepEqual(await contents(ledger), await contents(theirs));
  channel.close();
  await reading;
});

test('a refusal is reported in preference to a later address that is down', async () => {
  const { env, link, network, signal } = await primaryAndLink();
  await assert.rejects(dial(env, network, link, protocol('hi'), signal), RefusedByPrimary);
});

test('a node that is down is reported in preference to a standby node, in either order', async () => {
  const { env, link, network, signal } = await primaryAndLink();
  const connect: typeof network.connect = (address, ...rest) =>
    address === 'standby:8201' ? Promise.reject(new NotServing(address)) : network.connect(address, ...rest);
  const addresses = ['down:8201', 'standby:8201'];
  for (const order of [addresses, addresses.toReversed()])
    await assert.rejects(
      dial(env, { ...network, connect }, link, protocol('hello'), signal, order),
      /down:8201/,
    );
});

test('nothing is sent to a peer that does not match the pin', async () => {
  const { env, link, network, signal, greetings } = await primaryAndLink();
  const dialled = dial(env, network, { ...link, primaryPin: '00' }, protocol('hello'), signal, ['a:8201']);
  await assert.rejects(dialled, /does not hold the key of the primary/);
  assert.deepEqual(greetings, []);
});

test('a frame table that uses a number twice is rejected', () => {
  const table = [{ ...GREETING, number: 13 }, ...SYNC_FRAMES];
  assert.throws(() => new FrameCodec<Frame>(table), /used twice/);
});
