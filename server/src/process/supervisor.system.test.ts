import assert from 'node:assert/strict';
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { openSupervisor, watchdogMs } from './supervisor.ts';
import { NotifySocket } from './testing/notify-socket.ts';

test('systemd is notified of start, reload and stop, with the messages and in the order that it expects', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'holdfast-notify-'));
  using socket = new NotifySocket(join(folder.path, 'notify'));
  const supervisor = await openSupervisor({ NOTIFY_SOCKET: socket.path }, process.pid);
  assert.equal(await socket.next(), 'EXTEND_TIMEOUT_USEC=60000000');
  assert.equal(await socket.next(), 'STATUS=Starting');
  let status = 'Sealed';
  supervisor.reloading();
  supervisor.ready(() => status);
  assert.equal(await socket.next(), 'READY=1\nSTATUS=Sealed', 'a reload before the start is over is none');
  const before = process.hrtime.bigint() / 1000n;
  supervisor.reloading();
  const reloading = /^RELOADING=1\nMONOTONIC_USEC=(\d+)$/.exec(await socket.next());
  assert.ok(reloading !== null && BigInt(reloading[1] ?? 0) >= before);
  supervisor.reloaded();
  assert.equal(await socket.next(), 'READY=1');
  // The socket stands for the server's own, which keep the process alive.
  const alive = setInterval(() => undefined, 1000);
  status = 'Unsealed';
  assert.equal(await socket.next(), 'STATUS=Unsealed');
  clearInterval(alive);
  supervisor.stopping();
  assert.equal(await socket.next(), 'STOPPING=1\nSTATUS=Stopping');
});

test('watchdog pings are sent while the event loop works, and only by the watched process', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'holdfast-notify-'));
  using socket = new NotifySocket(join(folder.path, 'notify'));
  await openSupervisor(
    { NOTIFY_SOCKET: socket.path, WATCHDOG_USEC: '20000', WATCHDOG_PID: String(process.pid) },
    process.pid,
  );
  const alive = setInterval(() => undefined, 1000);
  assert.equal(await socket.nextWith('WATCHDOG'), 'WATCHDOG=1');
  clearInterval(alive);
  assert.equal(watchdogMs({ WATCHDOG_USEC: '3000000', WATCHDOG_PID: '1' }, 2), undefined);
  assert.equal(watchdogMs({ WATCHDOG_USEC: '3000000' }, 2), 1500);
  assert.equal(watchdogMs({ WATCHDOG_USEC: 'soon' }, 2), undefined);
  assert.equal(watchdogMs({}, 2), undefined);
});

test('an address without a listener is logged once, and the server continues', async () => {
  for (const address of ['/no/such/folder/notify', `/${'x'.repeat(200)}`, 'vsock:2:1']) {
    const lines: string[] = [];
    const supervisor = await openSupervisor({ NOTIFY_SOCKET: address }, process.pid);
    supervisor.setLog({
      write: (level, message) => void lines.push(`${level} ${message}`),
      named: () => assert.fail('one log is enough'),
    });
    supervisor.ready(() => 'Sealed');
    supervisor.stopping();
    assert.deepEqual(lines, ['warn could not notify systemd of the server status'], address);
  }
});
