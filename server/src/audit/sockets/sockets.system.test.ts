import assert from 'node:assert/strict';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { closeSync, mkdirSync, readSync, rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { Unreachable } from '@holdfast/core/model/audit/device';
import koffi from 'koffi';
import { until } from '../../../../tools/cluster/node.ts';
import { scratchFolder } from '../../../../tools/scratch-folder.ts';
import { Collector } from '../../testing/collector.ts';
import { auditDevices } from '../open-device.ts';
import { LINGER_MS } from './stream.ts';
import { openSyslogDevice } from './syslog.ts';

const RULES = { forbidden: [] };

async function open(t: TestContext, type: string, options: Record<string, string>) {
  const device = await auditDevices(RULES)(type, options);
  t.after(() => device.close());
  return device;
}

/** A Unix datagram socket at `path`, as a syslog agent has one. */
function datagramAgent(path: string) {
  const libc = koffi.load(null);
  const descriptor: number = libc.func('int socket(int, int, int)')(1, 2 | 0o4000, 0);
  const address = Buffer.concat([Buffer.from(Uint16Array.of(1).buffer), Buffer.from(path)]);
  assert.equal(
    libc.func('int bind(int, const void *, unsigned int)')(descriptor, address, address.length),
    0,
  );
  const room = Buffer.alloc(65_536);
  return {
    take(): readonly string[] {
      const messages: string[] = [];
      try {
        for (;;) messages.push(room.toString('utf8', 0, readSync(descriptor, room)));
      } catch (error) {
        assert.match(String(error), /EAGAIN/);
        return messages;
      }
    },
    close() {
      closeSync(descriptor);
      rmSync(path, { force: true });
    },
  };
}

test('lines arrive in order over TCP and over a Unix socket', async (t) => {
  const lines = Array.from({ length: 200 }, (_, n) => `{"n":${n},"text":"ü"}`);
  for (const path of [undefined, join(scratchFolder(t, 'audit-'), 'collector')]) {
    const collector = await Collector.start(t, path);
    const device = await open(t, 'socket', {
      address: collector.address,
      ...(path && { socket_type: 'unix' }),
    });
    await Promise.all(lines.map((line) => device.write(line)));
    await until('every line has arrived', () => collector.lines.length >= lines.length);
    assert.deepEqual(collector.lines, lines);
  }
});

test('a device replaces its connection on SIGHUP, and is unreachable when its collector is down', async (t) => {
  const collector = await Collector.start(t);
  const device = await open(t, 'socket', { address: collector.address });
  await device.reopen();
  await device.write('reopened');
  await until('a line has arrived', () => collector.lines.length > 0);
  assert.deepEqual(collector.lines, ['reopened']);
  await collector.stop();
  await until('the device has noticed the closed connection', () =>
    device.write('lost').then(
      () => false,
      (error) => /could not connect to 127.0.0.1.*ECONNREFUSED/.test(String(error)),
    ),
  );
  await assert.rejects(open(t, 'socket', { address: collector.address }), Unreachable);
  await assert.rejects(device.write('lost'), Unreachable);
});

test('a collector that stops reading fails the lines, and later gets all that were acknowledged', async (t) => {
  const collector = await Collector.start(t);
  collector.pause();
  const device = await open(t, 'socket', { address: collector.address, write_timeout: '50ms' });
  let acknowledged = 0;
  const flood = async () => {
    for (; ; acknowledged++) await device.write('x'.repeat(500_000));
  };
  await assert.rejects(flood(), /nobody reads/);
  await assert.rejects(device.write('refused'), /nobody reads/);
  collector.resume();
  await until('the device accepts a line', () =>
    device.write('last').then(
      () => true,
      (error) => assert.match(String(error), /nobody reads/),
    ),
  );
  await until('the last line has arrived', () => collector.lines.at(-1) === 'last');
  assert.ok(collector.lines.length > acknowledged && !collector.lines.includes('refused'));
});

test('SIGHUP during a stall does not cut the entry that has timed out', async (t) => {
  const collector = await Collector.start(t, join(scratchFolder(t, 'audit-'), 'collector'));
  collector.pause();
  const options = { address: collector.address, socket_type: 'unix', write_timeout: '200ms' };
  const device = await open(t, 'socket', options);
  const line = 'x'.repeat(2_000_000);
  await assert.rejects(device.write(line), /nobody reads/);
  await device.reopen();
  await sleep(LINGER_MS + 500);
  collector.resume();
  await until('the whole line has arrived', () => collector.lines.includes(line));
});

test('over UDP each line is a datagram, and one that is too long fails alone', async (t) => {
  const collector = createSocket('udp4').bind(0, '127.0.0.1');
  t.after(() => collector.close());
  await once(collector, 'listening');
  const device = await open(t, 'socket', {
    address: `127.0.0.1:${collector.address().port}`,
    socket_type: 'udp',
  });
  const received = once(collector, 'message');
  await assert.rejects(device.write('x'.repeat(70_000)), /too long for one UDP datagram/);
  await device.write('short');
  assert.equal(String((await received)[0]), 'short\n');
});

test('syslog messages have priority, time and tag, and reach an agent that was restarted', async (t) => {
  const path = join(scratchFolder(t, 'audit-'), 'log');
  let agent = datagramAgent(path);
  t.after(() => agent.close());
  const device = await openSyslogDevice({}, RULES, [`${path}-absent`, path]);
  t.after(() => device.close());
  await device.write('{"a":"ü"}');
  const head = '[A-Z][a-z]{2} [ \\d]\\d \\d\\d:\\d\\d:\\d\\d';
  assert.match(agent.take().join(), new RegExp(`^<38>${head} vault\\[${process.pid}\\]: \\{"a":"ü"\\}\n$`));
  await assert.rejects(device.write('x'.repeat(20_000_000)), /too long for one message/);
  agent.close();
  agent = datagramAgent(path);
  await device.write('again');
  await (await open(t, 'syslog', { address: path, facility: 'local3', tag: 'secrets' })).write('other');
  assert.match(agent.take().join(''), /: again\n<158>.* secrets\[\d+\]: other\n$/);
});

test('a syslog agent with a full queue fails the lines until it reads again', async (t) => {
  const path = join(scratchFolder(t, 'audit-'), 'log');
  const agent = datagramAgent(path);
  t.after(() => agent.close());
  const device = await open(t, 'syslog', { address: path, write_timeout: '20ms' });
  const results = await Promise.allSettled(Array.from({ length: 2000 }, () => device.write('line')));
  const acknowledged = results.filter(({ status }) => status === 'fulfilled').length;
  assert.ok(acknowledged > 0 && acknowledged < results.length);
  assert.equal(agent.take().length, acknowledged);
  await device.write('again');
});

test('a syslog agent may listen on a stream socket', async (t) => {
  const collector = await Collector.start(t, join(scratchFolder(t, 'audit-'), 'log'));
  await (await open(t, 'syslog', { address: collector.address })).write('line');
  await until('a line has arrived', () => collector.lines.length > 0);
  assert.match(collector.lines.join(), /^<38>.*: line$/);
});

test('wrong options are refused with the remedy', async (t) => {
  const absent = join(scratchFolder(t, 'audit-'), 'absent');
  const cases: readonly [string, Record<string, string>, RegExp][] = [
    ['socket', {}, /^address is required$/],
    ['socket', { address: 'tcp://127.0.0.1:1' }, /HOST:PORT without a scheme/],
    ['socket', { address: '127.0.0.1:70000' }, /between 1 and 65535/],
    ['socket', { address: '127.0.0.1:1', socket_type: 'udp6' }, /needs an IPv6 address/],
    ['socket', { address: absent }, /a path needs socket_type=unix/],
    ['socket', { address: absent, socket_type: 'sctp' }, /socket_type must be one of/],
    ['socket', { address: absent, socket_type: 'unix', write_timeout: 'soon' }, /must be a duration/],
    ['socket', { address: absent + 'x'.repeat(120), socket_type: 'unix' }, /at most 107 bytes/],
    ['syslog', { address: absent, facility: 'LOCAL8' }, /facility must be one of KERN/],
    ['syslog', { address: absent, tag: 'a\n<0>forged' }, /tag must not contain/],
  ];
  for (const [type, options, message] of cases)
    await assert.rejects(open(t, type, options), { status: 400, message });
  await assert.rejects(
    open(t, 'syslog', { address: absent }),
    /could not connect to the syslog agent at .*: ENOENT/,
  );
});

test("sockets in the server's own directories are out of bounds, also through a link", async (t) => {
  const data = join(scratchFolder(t, 'audit-'), 'data');
  mkdirSync(data);
  const collector = await Collector.start(t, join(data, 'member'));
  symlinkSync(collector.address, `${data}-alias`);
  const guarded = auditDevices({ forbidden: [data] });
  for (const type of ['socket', 'syslog']) {
    for (const address of [collector.address, `${data}-alias`])
      await assert.rejects(guarded(type, { address, socket_type: 'unix' }), /the server's own directories/);
  }
});
