/** Valid frames and WAL entries as seed inputs, one of each shape. */

import { FETCH_KEYS_MAX, RECORD_OPS_MAX } from '../../../core/src/base/limits.ts';
import { DR_CODEC, type Frame } from '../../../core/src/replication/dr/protocol/frames.ts';
import { ABILITIES } from '../../../core/src/replication/link/program.ts';
import type { Epoch, Head } from '../../../core/src/storage/ledger/ledger.ts';
import { encodeRecord } from '../../../core/src/storage/ledger/wal/record.ts';

const HASH = 'ab'.repeat(32);
const EPOCH: Epoch = {
  counter: 3,
  id: 'cd'.repeat(16),
  clusterId: 'c1',
  fromIndex: 7,
  fromHash: HASH,
  time: 1_700_000_000_000,
};
const HEAD: Head = {
  epoch: { counter: EPOCH.counter, id: EPOCH.id },
  index: 9,
  hash: HASH,
  root: HASH,
  sharedRoot: HASH,
  localRoot: HASH,
  time: EPOCH.time,
};

export function recordSeeds(): readonly Uint8Array[] {
  const base = { epoch: HEAD.epoch, index: 9, time: EPOCH.time, previousHash: HASH };
  const hash = new Uint8Array(32).fill(7);
  return [
    encodeRecord({ ...base, ops: [] }),
    encodeRecord({
      ...base,
      ops: [{ key: 'shared/core/mounts', value: new Uint8Array(40).fill(1), was: hash }],
    }),
    encodeRecord({
      ...base,
      ops: [
        { key: 'local/token/id/x', value: undefined, was: hash },
        { key: 'shared/logical/ü/𝄞', value: new Uint8Array(3), was: undefined },
      ],
    }),
  ];
}

export function frameSeeds(): readonly Uint8Array[] {
  const records = recordSeeds().map((bytes, i) => ({ index: 9 + i, hash: HASH, bytes }));
  const node = { class: 'shared' as const, path: 'a0', hash: HASH, count: 2 };
  const key = new Uint8Array(32).fill(7);
  const frames: readonly Frame[] = [
    {
      kind: 'hello',
      version: 5,
      abilities: ABILITIES,
      software: '0.1.0',
      purpose: 'follow',
      setId: 's1',
      clusterId: 'c1',
      instanceId: 'i1',
      secondaryId: 'one',
      epochs: [EPOCH],
      head: HEAD,
      time: EPOCH.time,
      apiAddress: 'https://a:8200',
      clusterAddresses: ['a:8201'],
    },
    { kind: 'records', records, head: HEAD },
    { kind: 'records', records: records.slice(0, 1), head: undefined },
    { kind: 'head-request', id: 1 },
    { kind: 'head-answer', id: 1, head: HEAD, oldest: 2 },
    { kind: 'nodes-request', id: 2, class: 'shared', paths: ['', 'a', 'a0f'] },
    {
      kind: 'nodes-answer',
      id: 2,
      nodes: [
        undefined,
        { ...node, children: [{ path: 'a00', hash: HASH, count: 1 }] },
        { ...node, leaf: [{ key: HASH, value: HASH }] },
      ],
    },
    { kind: 'fetch-request', id: 3, class: 'local', keys: [HASH] },
    { kind: 'scan-request', id: 4, after: 'local/a', bytes: 4096 },
    { kind: 'range-request', id: 4, class: 'local', path: 'ff' },
    { kind: 'root-key-request', rootKeyId: 'k1', packageKey: key, ephemeralKey: key },
    { kind: 'root-key-answer', sealed: key },
    { kind: 'renewal', body: key, mac: key },
  ];
  return frames.map((frame) => DR_CODEC.encode(frame));
}

/** A WAL entry with the maximum number of changes, and one with a single large value. */
export function largeRecords(): readonly Uint8Array[] {
  const base = { epoch: HEAD.epoch, index: 9, time: EPOCH.time, previousHash: HASH };
  const ops = Array.from({ length: RECORD_OPS_MAX }, (_, i) => ({
    key: `shared/logical/${i}`,
    value: new Uint8Array(64),
    was: undefined,
  }));
  const large = { key: 'shared/logical/large', value: new Uint8Array(1024 * 1024), was: undefined };
  return [encodeRecord({ ...base, ops }), encodeRecord({ ...base, ops: [large] })];
}

export function largeFrames(): readonly Uint8Array[] {
  const records = largeRecords().map((bytes, i) => ({ index: 9 + i, hash: HASH, bytes }));
  const entries = Array.from({ length: FETCH_KEYS_MAX }, (_, i) => ({
    key: `shared/logical/${i}`,
    value: new Uint8Array(64),
  }));
  const frames: readonly Frame[] = [
    { kind: 'records', records, head: HEAD },
    { kind: 'entries-answer', id: 1, entries, more: true },
    { kind: 'fetch-request', id: 3, class: 'local', keys: entries.map(() => HASH) },
  ];
  return frames.map((frame) => DR_CODEC.encode(frame));
}
