/** Routine maintenance of the hosts. None of it may crash a server or fire an alert. */
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { eventually } from '../../tools/cluster/eventually.ts';
import type { SystemdNode } from '../../tools/cluster/production/systemd.ts';
import type { HostedPair } from './hosted-pair.ts';

const AUDIT_LOG = '/var/log/holdfast/audit.log';

export async function rotateLogs(pair: HostedPair): Promise<void> {
  const processes = ({ machine }: SystemdNode) =>
    machine.run('cat /sys/fs/cgroup/system.slice/holdfast.service/cgroup.procs');
  const before = await Promise.all(pair.nodes.map(processes));
  await Promise.all(
    pair.nodes.map(({ machine }) => machine.run('logrotate --force /etc/logrotate.d/holdfast')),
  );
  const path = await pair.writers.nextWrite();
  const { machine } = await pair.active();
  await machine.run(`test -s ${AUDIT_LOG}.1; grep -q ${path} ${AUDIT_LOG}`);
  assert.deepEqual(await Promise.all(pair.nodes.map(processes)), before);
}

export async function reboot(pair: HostedPair, node: SystemdNode): Promise<void> {
  assert.equal(await node.restarts(), 0);
  await node.machine.powerOff('orderly');
  await node.machine.boot();
  await node.answers();
  await pair.isProtected();
}

/** The doctor names the step that is outstanding. */
export async function renewCertificates(pair: HostedPair): Promise<void> {
  const finds = (finding: RegExp) =>
    eventually(
      () => pair.doctor(),
      ({ status, stdout }) => status === 2 && finding.test(stdout),
    );
  await pair.deployment.deploy('generate', '-renew');
  await finds(/files +warn.*tls\.pem/s);
  await Promise.all(pair.servers.map((server) => pair.deployment.ship(server)));
  await finds(/configuration +warn.*reload/s);
  await Promise.all(pair.nodes.map(({ machine }) => machine.run('systemctl reload holdfast')));
  await eventually(
    () => pair.doctor(),
    ({ status }) => status === 0,
  );
  for (const { machine, host, apiPort } of pair.nodes) {
    const shown = await machine.run(`openssl s_client -connect ${host}:${apiPort} </dev/null 2>/dev/null`);
    const installed = readFileSync(machine.pathOf('/etc/holdfast/tls.pem'));
    assert.equal(new X509Certificate(shown).serialNumber, new X509Certificate(installed).serialNumber);
  }
}
