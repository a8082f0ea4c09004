/** Every step, on the forms of a release: the archive at one site, and at the other the Debian package and one container image. */
import type { TestContext } from 'node:test';
import type { Software } from '../../tools/cluster/production/systemd.ts';
import { lateDiskAndPort, lateDns, smallAuditDisk } from './faults.ts';
import { HostedPair } from './hosted-pair.ts';
import { backUp, loseBothSites, losePrimarySite, replaceHost } from './losses.ts';
import { reboot, renewCertificates, rotateLogs } from './routine.ts';

/** `folder` has the two files. `image` is the file tree of a container. */
export type Release = {
  readonly folder: string;
  readonly archive: string;
  readonly deb: string;
  readonly image: string;
};

const IN_IMAGE = `[Service]
RootDirectory=/mnt/software
RootDirectoryStartOnly=yes
BindReadOnlyPaths=/etc/holdfast /etc/systemd /etc/logrotate.d /etc/rsyslog.d
BindPaths=/var/lib/holdfast /var/log/holdfast /mnt/backups
ExecStart=
ExecStart=/usr/local/bin/docker-entrypoint.sh vault server -config=/etc/holdfast/holdfast.hcl`;

function softwareOf({ folder, archive, deb, image }: Release, host: string): Software {
  if (host.endsWith('.2.3')) {
    const directory = '/etc/systemd/system/holdfast.service.d';
    return { folder: image, script: `mkdir ${directory}; echo '${IN_IMAGE}' >${directory}/image.conf` };
  }
  if (host.includes('.2.')) return { folder, script: `dpkg --install /mnt/software/${deb}` };
  return {
    folder,
    script: `mkdir -p /opt/holdfast; tar -xzf /mnt/software/${archive} --strip-components=1 -C /opt/holdfast; ln -sf /opt/holdfast/bin/holdfast /usr/bin/`,
  };
}

export async function runLongForm(t: TestContext, release: Release): Promise<void> {
  const pair = await HostedPair.start(t, (host) => softwareOf(release, host));
  await pair.steps(t, {
    'logrotate runs under writes': () => rotateLogs(pair),
    async 'every host reboots'() {
      for (const node of pair.nodes) await reboot(pair, node);
    },
    'the certificates are renewed by a reload': () => renewCertificates(pair),
    'none of this has crashed a server or fired an alert': () => pair.assertUneventful(),
    'every served request is whole in an audit log': () => smallAuditDisk(pair),
    'a host whose disk and port come late heals': async () => lateDiskAndPort(pair, await pair.active()),
    'HAProxy boots before DNS': () => lateDns(pair),
    'one command replaces a host': () => replaceHost(pair, '127.10.2.4'),
    'one command rebuilds the primary site after an automatic failover': () => losePrimarySite(pair),
    'one command rebuilds both sites from a backup of the second': async () =>
      loseBothSites(pair, await backUp(pair)),
    async 'and as of a time before a failover'() {
      const beforeFailover = await backUp(pair);
      await losePrimarySite(pair);
      await loseBothSites(pair, beforeFailover);
    },
  });
}
