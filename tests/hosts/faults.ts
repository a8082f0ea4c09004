/** Transient faults of a host, from which it must recover by itself. */
import assert from 'node:assert/strict';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { cpSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { haproxyConfig } from '../../server/src/deploy/haproxy.ts';
import { readDescription } from '../../server/src/deploy/read-description.ts';
import { eventually } from '../../tools/cluster/eventually.ts';
import { until } from '../../tools/cluster/node.ts';
import type { SystemdNode } from '../../tools/cluster/production/systemd.ts';
import { needUnpacked } from '../../tools/need.ts';
import { type HostedPair, NAMES } from './hosted-pair.ts';

const DATA = '/var/lib/holdfast';
const LOGS = '/var/log/holdfast';
const NAME_SERVER = '127.10.0.53';

/** After a power cut the data disk is missing, and then the port is taken, for more starts than systemd makes by default. */
export async function lateDiskAndPort(pair: HostedPair, node: SystemdNode): Promise<void> {
  const { machine } = node;
  await machine.run(`systemctl stop holdfast; mv ${DATA} /srv/disk; mkdir ${DATA}
printf '[Unit]\\nAssertPathExists=/run/disk\\n[Mount]\\nWhat=/srv/disk\\nWhere=${DATA}\\nOptions=bind\\n' >/etc/systemd/system/var-lib-holdfast.mount`);
  await machine.powerOff('cut');
  const taken = createServer((socket) => socket.destroy()).listen(node.apiPort, node.host);
  await machine.boot();
  await until('the unit waits for its disk', async () => (await node.restarts()) >= 2);
  assert.equal(await machine.run(`ls -A ${DATA}`), '', 'the server has started without its disk');
  await machine.run('touch /run/disk');
  await until('the start has failed on the port', async () => (await node.log()).includes('in use'));
  await until('the start has failed often', async () => (await node.restarts()) >= 5);
  taken.close();
  await node.answers();
  await pair.isProtected();
  await machine.run(
    'sed -i /AssertPath/d /etc/systemd/system/var-lib-holdfast.mount; systemctl daemon-reload',
  );
}

/** HAProxy, with names for the hosts, boots before DNS answers. */
export async function lateDns(pair: HostedPair): Promise<void> {
  const machine = pair.hosts.balancer ?? assert.fail();
  const description = readDescription(join(pair.deployment.folder, 'deployment.hcl'));
  const addresses = description.sites.flatMap(({ hosts }) => hosts);
  const named = (at: 0 | 1) => ({ ...description.sites[at], hosts: NAMES.slice(3 * at, 3 * at + 3) });
  await machine.run(`cp /etc/haproxy/haproxy.cfg /root; echo 'nameserver ${NAME_SERVER}' >/etc/resolv.conf`);
  writeFileSync(
    machine.pathOf('/etc/haproxy/haproxy.cfg'),
    haproxyConfig({ ...description, sites: [named(0), named(1)] }),
  );
  await machine.powerOff('cut');
  await machine.boot();
  await until('HAProxy has started', () => machine.succeeds('systemctl is-active haproxy'));
  await assert.rejects(pair.deployment.call('GET', 'sys/health'));
  await using server = createSocket('udp4');
  server.on('message', (query, from) => server.send(answerTo(query, addresses), from.port, from.address));
  await once(server.bind(53, NAME_SERVER), 'listening');
  await pair.writers.nextWrite();
  await machine.run('cp /root/haproxy.cfg /etc/haproxy; systemctl restart haproxy');
}

/** RFC 1035, 4.1: one A record for a name of `NAMES`, and none for any other question. */
function answerTo(query: Buffer, addresses: readonly string[]): Buffer {
  const end = query.indexOf(0, 12) + 5;
  const label = query.toString('latin1', 13, 13 + query.readUInt8(12));
  const address = query.readUInt16BE(end - 4) === 1 ? addresses[NAMES.indexOf(`${label}.test`)] : undefined;
  const header = [0x81, 0x80, 0, 1, 0, address ? 1 : 0, 0, 0, 0, 0];
  const record = address ? [0xc0, 12, 0, 1, 0, 1, 0, 0, 0, 5, 0, 4, ...address.split('.').map(Number)] : [];
  return Buffer.concat([
    query.subarray(0, 2),
    Buffer.from(header),
    query.subarray(12, end),
    Buffer.from(record),
  ]);
}

/** The audit file gets a small disk, which then fills up, while journald has a low rate limit and forwards to rsyslog. */
export async function smallAuditDisk(pair: HostedPair): Promise<void> {
  const node = await pair.active();
  const { machine } = node;
  await machine.run(`mount -t tmpfs -o size=2m,uid=765,mode=700 audit ${LOGS}
printf '[Journal]\\nRateLimitBurst=10\\nRateLimitIntervalSec=300\\n' >/etc/systemd/journald.conf; systemctl restart systemd-journald`);
  const rsyslog = needUnpacked('rsyslog', 'libestr0', 'libfastjson4', 'liblognorm5').root;
  cpSync(rsyslog, machine.pathOf('/root/rsyslog'), { recursive: true, verbatimSymlinks: true });
  await machine.run(`tar -C /root/rsyslog -c . | tar -C / -x --keep-directory-symlink --no-overwrite-dir; ldconfig
systemctl daemon-reload; systemctl enable --quiet --now rsyslog; systemctl reload holdfast`);
  const paths: string[] = [];
  // Each entry is longer than the lines that journald keeps whole by default.
  const data = Object.fromEntries(Array.from({ length: 1000 }, (_, at) => [`field-${at}`, 'x']));
  const write = async () => {
    paths.push(`app/data/large-${paths.length}`);
    await pair.must('POST', paths.at(-1) ?? '', { data });
  };
  await eventually(
    () => write().then(() => machine.run(`ls ${LOGS}`)),
    (names) => /audit\.log\.\d+T/.test(names),
  );
  for (let count = 0; count < 30; count++) await write();
  assert.ok(
    Number.parseInt(await machine.run(`du -sk ${LOGS}`), 10) <= 2048 / 4 + 100,
    'the audit files exceed their limit',
  );
  await machine.succeeds(`cat /dev/zero >${LOGS}/filler`);
  for (let count = 0; count < 30; count++) await write();
  await eventually(
    async () => {
      const entries = (await node.log()).split('\n').filter((line) => line.includes('app/data/large-'));
      const logged = entries.map((line) => JSON.parse(line)).filter(({ type }) => type === 'response');
      return paths.filter((path) => !logged.some(({ request }) => request.path === path));
    },
    (missing) => missing.length === 0,
  );
  await machine.run(
    `grep -q 'holdfast.*reload' /var/log/syslog; test "$(grep -c '"type":"response"' /var/log/syslog)" = 0`,
  );
  await machine.run(`umount --lazy ${LOGS}`);
  await until('the audit file is written again', async () =>
    machine.succeeds(`grep -q ${await pair.writers.nextWrite()} ${LOGS}/audit.log`),
  );
}
