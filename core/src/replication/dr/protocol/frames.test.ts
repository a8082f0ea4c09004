import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seededEntropy } from '../../../base/testing/env.ts';
import type { Epoch, Head } from '../../../storage/ledger/ledger.ts';
import { setChecksum, withoutChecksum } from '../../link/frames/checksum.ts';
import { FrameReader, FrameWriter, MalformedFrame } from '../../link/frames/wire.ts';
import { DR_CODEC, type Frame, type FrameKind } from './frames.ts';

const withChecksum = (frame: Uint8Array) => setChecksum(Uint8Array.from([...frame, 0, 0, 0, 0]));
const hash = (digit: string) => digit.repeat(64);
const HEAD: Head = {
  epoch: { counter: 3, id: 'e'.repeat(32) },
  index: 2 ** 40,
  hash: hash('1'),
  root: hash('2'),
  sharedRoot: hash('3'),
  localRoot: hash('4'),
  time: 1_704_067_200_000,
};
const EPOCH: Epoch = {
  counter: 1,
  id: 'a'.repeat(32),
  clusterId: 'c',
  fromIndex: 1,
  fromHash: hash('0'),
  time: 5,
};
const RECORD = { index: 7, hash: hash('5'), bytes: Uint8Array.of(1, 2, 3) };
const NO_ABILITIES = { format: 0, types: [], features: [] };
const ABILITIES = { format: 3, types: ['kv'], features: ['plugins'] };
const WHO = { apiAddress: 'https://a:8200', clusterAddresses: ['a:8201', 'b:8201'] };

const EVERY: { readonly [K in FrameKind]: readonly Extract<Frame, { kind: K }>[] } = {
  part: [{ kind: 'part', bytes: new Uint8Array(3), isLast: true }],
  credit: [{ kind: 'credit', total: 70_000 }],
  renewal: [{ kind: 'renewal', body: Uint8Array.of(1), mac: Uint8Array.of(2) }],
  'root-key-request': [
    {
      kind: 'root-key-request',
      rootKeyId: 'id',
      packageKey: Uint8Array.of(1),
      ephemeralKey: Uint8Array.of(2),
    },
  ],
  'root-key-answer': [{ kind: 'root-key-answer', sealed: Uint8Array.of(3) }],
  'rotation-taken': [{ kind: 'rotation-taken' }],
  rotation: [{ kind: 'rotation', records: [RECORD], head: HEAD }],
  rpc: [{ kind: 'rpc', salt: new Uint8Array(16), sealed: Uint8Array.of(1, 2, 3) }],
  hello: [
    {
      kind: 'hello',
      version: 1,
      software: '0.1.0',
      purpose: 'announce',
      setId: 's',
      clusterId: 'c',
      instanceId: 'i',
      secondaryId: 'ü',
      epochs: [EPOCH, { ...EPOCH, counter: 2 }],
      head: HEAD,
      time: 9,
      ...WHO,
      abilities: NO_ABILITIES,
    },
    {
      kind: 'hello',
      version: 1,
      software: '0.1.0',
      purpose: 'follow',
      setId: 's',
      clusterId: 'c',
      instanceId: 'i',
      secondaryId: 's',
      epochs: [],
      head: HEAD,
      time: 9,
      ...WHO,
      proof: new Uint8Array(32).fill(7),
      clusterName: 'site-a',
      abilities: ABILITIES,
    },
  ],
  welcome: [
    {
      kind: 'welcome',
      version: 1,
      software: 'x',
      clusterId: 'c',
      epochs: [],
      head: HEAD,
      time: 0,
      ...WHO,
      abilities: NO_ABILITIES,
    },
    {
      kind: 'welcome',
      abilities: ABILITIES,
      version: 1,
      software: 'x',
      clusterId: 'c',
      epochs: [],
      head: HEAD,
      time: 0,
      ...WHO,
      proof: new Uint8Array(32).fill(7),
    },
  ],
  refuse: [
    { kind: 'refuse', code: 'busy', text: 'why' },
    {
      kind: 'refuse',
      code: 'fenced',
      text: 'why',
      successor: { epoch: EPOCH, peer: { clusterId: 'c', clusterName: 'site-b', ...WHO } },
    },
  ],
  'bootstrap-request': [{ kind: 'bootstrap-request', publicKey: new Uint8Array(32).fill(9) }],
  'bootstrap-package': [
    { kind: 'bootstrap-package', sealed: new Uint8Array(0) },
    { kind: 'bootstrap-package', sealed: new Uint8Array(0), strict: true },
  ],
  follow: [{ kind: 'follow', index: 0, hash: hash('0') }],
  'follow-answer': [{ kind: 'follow-answer', result: 'diverged', oldest: 1 }],
  records: [
    { kind: 'records', records: [], head: undefined },
    { kind: 'records', records: [RECORD, RECORD], head: HEAD },
  ],
  ack: [
    { kind: 'ack', index: Number.MAX_SAFE_INTEGER },
    { kind: 'ack', index: 900, unapplied: 300 },
  ],
  grant: [
    { kind: 'grant', sequence: 7 },
    { kind: 'grant', sequence: 7, isUnstored: true },
  ],
  'stranded-request': [{ kind: 'stranded-request', prefix: '9-ab/record/', after: '' }],
  'stranded-answer': [{ kind: 'stranded-answer', rows: [{ key: '9-ab/set', value: new Uint8Array(3) }] }],
  sealed: [{ kind: 'sealed', head: HEAD }],
  ping: [
    {
      kind: 'ping',
      sequence: 1,
      time: 2,
      head: HEAD,
      syncing: true,
      clockSkewMs: -1234,
      roundTripMs: 3,
      canaryAgeMs: 0,
      strandedRecords: 5,
      unverified: true,
      ...WHO,
    },
  ],
  pong: [
    { kind: 'pong', sequence: 1, time: 2, head: HEAD, ...WHO, successorsAt: [] },
    {
      kind: 'pong',
      sequence: 1,
      time: 2,
      head: HEAD,
      ...WHO,
      successorsAt: ['c:8201'],
      keyProof: { nonce: 'n', time: 3 },
      reports: '0f3a',
      seal: { type: 'awskms', condition: 'denied' },
    },
  ],
  'checkpoint-request': [{ kind: 'checkpoint-request', id: 1, format: 3 }],
  'checkpoint-answer': [
    { kind: 'checkpoint-answer', id: 1, checkpoint: undefined },
    {
      kind: 'checkpoint-answer',
      id: 1,
      checkpoint: { head: HEAD, entries: 7, files: [{ name: 'data/000005.ldb', bytes: 2 ** 33 }] },
    },
  ],
  'piece-request': [{ kind: 'piece-request', id: 2, bytes: 4096 }],
  'piece-answer': [{ kind: 'piece-answer', id: 2, piece: Uint8Array.of(1, 2, 3) }],
  'head-request': [{ kind: 'head-request', id: 1 }],
  'head-answer': [{ kind: 'head-answer', id: 1, head: HEAD, oldest: 4 }],
  'nodes-request': [{ kind: 'nodes-request', id: 1, class: 'local', paths: ['', '0f'] }],
  'nodes-answer': [
    {
      kind: 'nodes-answer',
      id: 1,
      nodes: [
        undefined,
        {
          class: 'shared',
          path: 'a',
          hash: hash('6'),
          count: 40,
          children: [{ path: 'a0', hash: hash('7'), count: 40 }],
        },
        {
          class: 'local',
          path: 'b',
          hash: hash('8'),
          count: 1,
          leaf: [{ key: hash('9'), value: hash('a') }],
        },
      ],
    },
  ],
  'fetch-request': [{ kind: 'fetch-request', id: 1, class: 'shared', keys: [hash('b')] }],
  'range-request': [{ kind: 'range-request', id: 1, class: 'shared', path: 'abc' }],
  'scan-request': [{ kind: 'scan-request', id: 1, after: 'shared/é', bytes: 70_000 }],
  'entries-answer': [
    { kind: 'entries-answer', id: 1, entries: [{ key: 'k', value: Uint8Array.of(0) }], more: true },
  ],
  'log-request': [{ kind: 'log-request', id: 1, index: 3 }],
  'log-answer': [{ kind: 'log-answer', id: 1, retained: true, records: [RECORD] }],
  'size-request': [
    { kind: 'size-request', id: 7, class: 'local', keys: ['ab'.repeat(32)], paths: ['', '3f'] },
  ],
  'size-answer': [{ kind: 'size-answer', id: 7, bytes: 2 ** 40 }],
  'hash-request': [{ kind: 'hash-request', id: 1, index: 3 }],
  'hash-answer': [
    { kind: 'hash-answer', id: 1, hash: undefined },
    { kind: 'hash-answer', id: 1, hash: hash('c') },
  ],
};
const frames: readonly Frame[] = Object.values(EVERY).flat();

test('every frame reads back as it was written', () => {
  for (const frame of frames) assert.deepEqual(DR_CODEC.decode(DR_CODEC.encode(frame)), frame);
});

test('the numbers of the kinds are those that other releases use', () => {
  const numbers: Record<Frame['kind'], number> = {
    hello: 1,
    rpc: 32,
    part: 33,
    credit: 34,
    'size-request': 35,
    'size-answer': 36,
    renewal: 90,
    'root-key-request': 80,
    'root-key-answer': 81,
    'rotation-taken': 82,
    rotation: 83,
    welcome: 2,
    refuse: 3,
    'bootstrap-request': 4,
    'bootstrap-package': 5,
    follow: 6,
    'follow-answer': 7,
    records: 8,
    ack: 9,
    sealed: 10,
    ping: 11,
    pong: 12,
    'head-request': 13,
    'head-answer': 14,
    'nodes-request': 15,
    'nodes-answer': 16,
    'fetch-request': 17,
    'range-request': 18,
    'scan-request': 24,
    grant: 25,
    'stranded-request': 26,
    'stranded-answer': 27,
    'checkpoint-request': 28,
    'checkpoint-answer': 29,
    'piece-request': 30,
    'piece-answer': 31,
    'entries-answer': 19,
    'log-request': 20,
    'log-answer': 21,
    'hash-request': 22,
    'hash-answer': 23,
  };
  for (const [frame] of Object.values(EVERY)) {
    assert.ok(frame !== undefined);
    assert.equal(DR_CODEC.encode(frame)[0], numbers[frame.kind], frame.kind);
  }
  assert.equal(new Set(Object.values(numbers)).size, Object.keys(EVERY).length);
});

test('a frame with fields that a newer version appended is still read', () => {
  for (const frame of frames) {
    const longer = withChecksum(new Uint8Array([...withoutChecksum(DR_CODEC.encode(frame)), 1, 2, 3]));
    assert.deepEqual(DR_CODEC.decode(longer), frame);
  }
});

test('a hello and a welcome of a release that knew no abilities, no name, or no proof either, are read as having none', () => {
  for (const frame of [EVERY.hello[0], EVERY.welcome[0]]) {
    assert.ok(frame);
    for (const missing of [1, 2, 3, 4, 5, 6, 8, 9, 10]) {
      const shorter = withChecksum(withoutChecksum(DR_CODEC.encode(frame)).subarray(0, -missing));
      assert.deepEqual(DR_CODEC.decode(shorter), frame);
    }
  }
});

test('the name of a cluster is bounded and has no control characters', () => {
  const [hello] = EVERY.hello;
  assert.ok(hello);
  const read = (clusterName: string) => {
    const frame = DR_CODEC.decode(DR_CODEC.encode({ ...hello, clusterName }));
    return frame.kind === 'hello' ? frame.clusterName : '';
  };
  assert.equal(read('site \u001b[2Jbé\u202e\n'), 'site [2Jbé');
  assert.equal(read('x'.repeat(5000))?.length, 128);
});

test('a frame cut short anywhere is malformed', () => {
  for (const frame of frames) {
    const bytes = DR_CODEC.encode(frame);
    for (let length = 0; length < bytes.length; length++) {
      assert.throws(
        () => DR_CODEC.decode(bytes.subarray(0, length)),
        MalformedFrame,
        `${frame.kind} at ${length}`,
      );
    }
  }
});

test('a frame with a changed bit anywhere is malformed', () => {
  for (const frame of frames) {
    const bytes = DR_CODEC.encode(frame).slice();
    for (let at = 0; at < bytes.length; at++) {
      bytes[at] = (bytes[at] as number) ^ (1 << (at % 8));
      assert.throws(() => DR_CODEC.decode(bytes), MalformedFrame, `${frame.kind} at ${at}`);
      bytes[at] = (bytes[at] as number) ^ (1 << (at % 8));
    }
  }
});

test('whatever bytes come, a frame or MalformedFrame comes out', () => {
  const entropy = seededEntropy('frames');
  for (let i = 0; i < 20_000; i++) {
    const base = frames[i % frames.length] as Frame;
    const bytes = DR_CODEC.encode(base).slice();
    const noise = entropy.bytes(6);
    for (let n = 0; n < 1 + (i % 3); n++) {
      bytes[((noise[2 * n] as number) * 257 + i) % bytes.length] = noise[2 * n + 1] as number;
    }
    try {
      DR_CODEC.decode(withChecksum(bytes.subarray(0, bytes.length - 4)));
    } catch (error) {
      assert.ok(error instanceof MalformedFrame, String(error));
    }
  }
});

test('an invalid length is rejected before anything is allocated', () => {
  const claim = new FrameWriter().number(2 ** 52).finish();
  assert.throws(() => new FrameReader(claim).bytes(), MalformedFrame);
  assert.throws(() => new FrameReader(claim).list(Number.MAX_SAFE_INTEGER, () => 0), MalformedFrame);
  assert.throws(() => new FrameReader(new Uint8Array(9).fill(0xff)).number(), MalformedFrame);
});

test('the strings of a peer are bounded', () => {
  const long = new FrameWriter().text('x'.repeat(2000)).finish();
  assert.throws(() => new FrameReader(long).text(), MalformedFrame);
});
