/** The short form: the content of the release archive on six hosts with systemd. */
import { test } from 'node:test';
import { install } from '../../tools/cluster/production/install.ts';
import { systemdNode, unpacked } from '../../tools/cluster/production/systemd.ts';
import { lateDiskAndPort, lateDns, smallAuditDisk } from './faults.ts';
import { HostedPair } from './hosted-pair.ts';
import { backUp, loseBothSites } from './losses.ts';
import { reboot, renewCertificates, rotateLogs } from './routine.ts';

test('the second day of a generated deployment under systemd', async (t) => {
  const pair = await HostedPair.start(t, () => unpacked(install()));
  await pair.steps(t, {
    'logrotate runs under writes': () => rotateLogs(pair),
    'the active host reboots': async () => reboot(pair, await pair.active()),
    'the certificates are renewed by a reload': () => renewCertificates(pair),
    'none of this has crashed a server or fired an alert': () => pair.assertUneventful(),
    'every served request is whole in an audit log': () => smallAuditDisk(pair),
    'a host whose disk and port come late heals': async () =>
      lateDiskAndPort(pair, systemdNode((await pair.secondary.active()).node)),
    'HAProxy boots before DNS': () => lateDns(pair),
    'one command rebuilds both sites': async () => loseBothSites(pair, await backUp(pair)),
  });
});
