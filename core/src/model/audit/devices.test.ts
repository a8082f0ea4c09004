import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Env } from '../../base/env.ts';
import { AUDIT_REMINDER_MS, AUDIT_REOPEN_MS } from '../../base/limits.ts';
import { Fault } from '../../base/refusal.ts';
import { testEnv } from '../../base/testing/env.ts';
import { mapStore } from '../../storage/engine/testing/map-store.ts';
import { testRequest } from '../logical/testing/request.ts';
import type { AuditRecord } from './broker.ts';
import { type AuditDevice, type OpenDevice, Unreachable } from './device.ts';
import { createAuditBroker } from './devices.ts';
import { type AuditEntry, addAuditEntry } from './table.ts';
import { testDevice, testEntry } from './testing/device.ts';

const RECORD: AuditRecord = {
  caller: undefined,
  mount: undefined,
  request: testRequest({ operation: 'read', path: 'secret/a' }),
};

async function started(env: Env, openDevice: OpenDevice, ...entries: AuditEntry[]) {
  const store = mapStore();
  for (const entry of entries) await store.transact((tx) => addAuditEntry(tx, entry));
  const broker = createAuditBroker({ env, store, openDevice, openLocalRecord: undefined });
  await broker.start();
  return broker;
}

test('while a device cannot be opened the log repeats why once a minute, with the number of failures', async () => {
  const env = testEnv();
  let there = false;
  const openDevice = async () => {
    if (!there) throw new Fault('no such folder');
    return { place: 'here', write: async () => {}, reopen: async () => {}, close: async () => {} };
  };
  const broker = await started(env, openDevice, testEntry(env, 'file'));
  for (let i = 0; i < 3; i++) await assert.rejects(broker.request(RECORD));
  await env.clock.advance(AUDIT_REMINDER_MS - 1);
  await assert.rejects(broker.request(RECORD));
  await env.clock.advance(1);
  await assert.rejects(broker.request(RECORD));
  there = true;
  await env.clock.advance(AUDIT_REOPEN_MS);
  await broker.request(RECORD);

  const refusing = 'audit device failed; requests are refused until one works';
  const failed = { path: 'file/', error: 'no such folder' };
  const told = env.log.lines.filter(({ level }) => level !== 'debug');
  assert.deepEqual(
    told.map(({ message, fields }) => [message, fields]),
    [
      ['audit device failed', { ...failed, doing: 'open', times: 1 }],
      [refusing, { ...failed, doing: 'request', times: 2 }],
      [refusing, { ...failed, doing: 'request', times: 6 }],
      ['audit device recovered', { path: 'file/', failed: 6 }],
    ],
  );
});

test('an unreachable collector is tried again by itself, and no request waits for that', async () => {
  const env = testEnv();

  const written: string[] = [];
  const deviceOf = (type: string) => testDevice(async () => void written.push(type));
  let connecting: Promise<void> | undefined;
  const openDevice = async (type: string) => {
    if (type === 'socket') await (connecting ?? Promise.reject(new Unreachable('timed out')));
    return deviceOf(type);
  };
  const broker = await started(
    env,
    openDevice,
    testEntry(env, 'file'),
    testEntry(env, 'socket', {}, 'socket'),
  );
  connecting = env.timers.sleep(2 * AUDIT_REOPEN_MS);
  await env.clock.advance(AUDIT_REOPEN_MS);
  await broker.request(RECORD);
  await env.clock.advance(AUDIT_REOPEN_MS);
  await broker.request(RECORD);
  assert.deepEqual(written, ['file', 'file', 'socket']);
});

test('a device that loses its collector is closed once, and opened again by itself', async () => {
  const env = testEnv();
  const events: string[] = [];
  let isUp = true;
  const attempt = async (event: string) => {
    if (!isUp) throw new Unreachable('refused');
    events.push(event);
  };
  const openDevice = async (): Promise<AuditDevice> => {
    await attempt('open');
    return {
      write: () => attempt('write'),
      reopen: () => attempt('reopen'),
      close: async () => void events.push('close'),
    };
  };
  const broker = await started(env, openDevice, testEntry(env, 'socket', {}, 'socket'));
  const twoLines = () => Promise.all([1, 2].map(() => assert.rejects(broker.request(RECORD))));
  for (const notice of [twoLines, () => broker.reload()]) {
    events.length = 0;
    isUp = false;
    await notice();
    await env.clock.advance(AUDIT_REOPEN_MS);
    isUp = true;
    await assert.rejects(broker.request(RECORD));
    await env.clock.advance(AUDIT_REOPEN_MS);
    assert.deepEqual(events, ['close', 'open']);
    await broker.request(RECORD);
  }
});

test("of a worker's lines, one that the device refuses fails alone", async () => {
  const env = testEnv();
  const entry = testEntry(env, 'udp', {}, 'socket');
  const openDevice = async () =>
    testDevice((line) => (line === 'long' ? Promise.reject(new Fault('too long')) : Promise.resolve()));
  const broker = await started(env, openDevice, entry);
  assert.deepEqual(await broker.writeRelayed(entry.uuid, ['a', 'long', 'b']), [
    'written',
    'failed',
    'written',
  ]);
});
