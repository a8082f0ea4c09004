import assert from 'node:assert/strict';
import { test } from 'node:test';
import { lackingSpace, spaceLevelOf, UNKNOWN_DISK, whyQuorumDiskFull } from './disk-space.ts';
import { readLine, suggestsDamage } from './etcd-log.ts';
import { memberActionOf } from './local-member.ts';
import { nodeWithId } from './registry.ts';
import { canTakeWrites, type Report } from './status.ts';
import { votersOf } from './testing/registries.ts';

const voter = nodeWithId(votersOf('a'), 'a');
const learner = { ...voter, member: { id: 'a', serial: 1, voter: false } };

test('a member that may have voted or acknowledged entries never starts without its data', () => {
  for (const [node, data, files, duty] of [
    [voter, { memberId: 'a', served: true }, 'usable', 'run'],
    [voter, { memberId: 'a', served: true }, 'damaged', 'ask-for-member'],
    [voter, { memberId: 'a', served: false }, 'absent', 'ask-for-member'],
    [voter, { memberId: 'old', served: true }, 'usable', 'ask-for-member'],
    [learner, { memberId: 'a', served: true }, 'absent', 'ask-for-member'],
    [learner, { memberId: 'a', served: false }, 'absent', 'run'],
    [learner, { memberId: 'old', served: true }, 'usable', 'start-empty'],
    [learner, undefined, 'absent', 'start-empty'],
    [{ ...voter, member: undefined }, undefined, 'absent', 'idle'],
    [undefined, { memberId: 'a', served: true }, 'usable', 'idle'],
  ] as const) {
    assert.equal(memberActionOf(node, data, files), duty);
  }
});

test('a full disk or a failed sync is not taken for damage', () => {
  const last = (error: string) =>
    readLine(JSON.stringify({ level: 'fatal', msg: 'failed to read WAL', error }));
  assert.ok(last('').fatal);
  assert.ok(suggestsDamage(last('walpb: crc mismatch').message, 'enough'));
  assert.ok(!suggestsDamage(last('no space left on device').message, 'enough'));
  assert.ok(!suggestsDamage('failed to repair WAL: unexpected EOF', 'none'));
  assert.ok(!suggestsDamage('failed to commit tx: input/output error', 'enough'));
  assert.ok(suggestsDamage(last('read 0.wal: input/output error').message, 'enough'));
});

test("of etcd's warnings only those that need an operator are warnings, without the request", () => {
  const line = (msg: string) => readLine(JSON.stringify({ level: 'warn', msg, request: 'key' }));
  assert.deepEqual(line('slow fdatasync'), { level: 'warn', message: 'slow fdatasync', fatal: false });
  assert.equal(line('lost TCP streaming connection with remote peer').level, 'debug');
});

test('a sync is refused if it would use the reserve of any node that responds', () => {
  const lacking = (...freeMb: readonly (number | undefined)[]) =>
    lackingSpace(
      freeMb.map((free, at) => ({
        id: `n${at}`,
        disk:
          free === undefined ? undefined : { room: spaceLevelOf(free * 1e6, 1e10), freeBytes: free * 1e6 },
      })),
      1e9,
    );
  assert.deepEqual(lacking(2000, 2000, 1200), []);
  assert.deepEqual(lacking(2000, 2000, 500), ['n2']);
  assert.deepEqual(lacking(2000, 1190, 500), ['n1', 'n2']);
  assert.deepEqual(lacking(2000, undefined, 500), ['n2']);
});

test('writes are refused when the voters with disk space are not a quorum', () => {
  const rooms = (...freeMb: readonly (number | undefined)[]) =>
    freeMb.map((free, at) => ({
      id: `n${at}`,
      room: free === undefined ? undefined : spaceLevelOf(free * 1e6, 1e10),
    }));
  assert.equal(whyQuorumDiskFull(rooms(0, 500, 500), 'ordinary'), undefined);
  assert.match(
    whyQuorumDiskFull(rooms(0, 100, 500), 'ordinary') ?? '',
    /no space left on device \(Raft node "n0", "n1"\)/,
  );
  assert.equal(whyQuorumDiskFull(rooms(0, 100, 500), 'urgent'), undefined);
  assert.match(whyQuorumDiskFull(rooms(100, undefined, 500), 'ordinary') ?? '', /"n0"/);
  assert.equal(whyQuorumDiskFull(rooms(500, undefined, undefined), 'ordinary'), undefined);
});

test('a node with a full disk does not hand over while etcd has no leader', () => {
  const report = { disk: UNKNOWN_DISK, store: { state: 'complete' } as Report['store'] };
  assert.deepEqual(
    [true, false].map((hasLeader) => canTakeWrites({ ...report, hasLeader })),
    [true, false],
  );
});
