/** Debian's sshd on loopback. In a mount namespace it has its own accounts and PAM rules, so the machine keeps its own. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Cleanup } from '../../../tools/cluster/builder.ts';
import { Daemon } from '../../../tools/cluster/daemon.ts';
import { freePort } from '../../../tools/cluster/ports.ts';
import { needRoot, needUnpacked } from '../../../tools/need.ts';

const ACCOUNTS =
  'root:x:0:0::/:/bin/false\nsshd:x:65533:65534::/:/bin/false\nalice:x:65532:65534::/:/bin/sh\n';
const START =
  'mount --bind pam.d /etc/pam.d && mount --bind passwd /etc/passwd && mount -t tmpfs none /run && mkdir /run/sshd && exec "$@"';

/**
 * Starts sshd, and returns its port. `folder` holds the key `host` with its certificate, and `trusted`; `helper` checks
 * passwords.
 */
export async function startSshd(t: Cleanup, folder: string, helper: string): Promise<number> {
  needRoot('sshd runs in a mount namespace');
  const { root, libraries } = needUnpacked('openssh-server', 'libwrap0');
  const port = await freePort();
  const rules = [
    `auth requisite pam_exec.so quiet expose_authtok ${helper}`,
    ...['auth', 'account', 'session'].map((step) => `${step} required pam_permit.so`),
  ];
  const settings = [
    `ListenAddress 127.0.0.1:${port}`,
    `HostKey ${folder}/host`,
    `HostCertificate ${folder}/host-cert.pub`,
    `TrustedUserCAKeys ${folder}/trusted`,
    'AuthorizedKeysFile none',
    'AllowUsers alice',
    'PidFile none',
    'UsePAM yes',
    'KbdInteractiveAuthentication yes',
    'PasswordAuthentication no',
    'KexAlgorithms curve25519-sha256',
  ];
  mkdirSync(join(folder, 'pam.d'));
  writeFileSync(join(folder, 'pam.d', 'sshd'), `${rules.join('\n')}\n`);
  writeFileSync(join(folder, 'passwd'), ACCOUNTS);
  writeFileSync(join(folder, 'sshd_config'), `${settings.join('\n')}\n`);
  const words = [join(root, 'usr/sbin/sshd'), '-D', '-e', '-f', join(folder, 'sshd_config')];
  const unshare = ['unshare', '--mount', '--propagation=private', 'sh', '-c', START, 'sh'];
  const env = { ...process.env, LD_LIBRARY_PATH: libraries };
  const sshd = new Daemon(t, [...unshare, ...words], { cwd: folder, env });
  await sshd.start(async () => sshd.output.includes('Server listening'));
  return port;
}
