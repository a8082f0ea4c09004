/**
 * Generates the systemd unit, log settings and installation script of a host, for `deploy generate`. The unit and the logrotate
 * file derive from the Debian package's.
 */
import { dirname } from 'node:path';
import { AUDIT_LIMIT } from '../config/size-limit.ts';
import { asset } from './assets.ts';
import { type Description, directoryOf, passwordFileOf, type Site } from './description.ts';
import { isNamed } from './hcl-items.ts';
import { GENERATED_NOTICE, INSTALLED, NODE_FILES } from './layout.ts';

/** The audit log's size limit, as a percentage of its file system, which may also hold the data and the journal. */
const AUDIT_PERCENT = 25;

/** An audit entry has a request of up to 32 MiB, whose hashed values can be longer than they were. */
const JOURNALD = `# journald splits a longer line, and so an audit entry, into several records.
[Journal]
LineMax=512M
`;

const RSYSLOG = `# journald forwards the audit entries on stdout, and /var/log/syslog has no limit. The server log passes.
if $programname == "holdfast" and re_match($msg, '^ ?[{]"[^@]') then stop
`;

/** Installs a file if it has changed, and then runs `command` on a host with systemd. */
function installing(name: keyof typeof INSTALLED, command?: string): string {
  const then = command ? `\n  if [ -d /run/systemd/system ]; then ${command}; fi` : '';
  return `if ! cmp -s ${name} ${INSTALLED[name]}; then\n  install -D -m 0644 ${name} ${INSTALLED[name]}${then}\nfi`;
}

/** Generates the files for a host. `installed` names the files that the server reads from its configuration directory. */
export function hostFiles(
  description: Description,
  site: Site,
  host: string,
  installed: readonly string[],
): Readonly<Record<string, string>> {
  const { directories, auditFiles, backup } = description;
  const config = directoryOf(description, 'config', host);
  const data = directoryOf(description, 'data', host);
  const audited = auditFiles.filter((path) => path !== 'stdout');
  const writable = [
    ...new Set([
      data,
      directories.log,
      ...audited.map(dirname),
      ...(backup.settings.storage_type === 'local' ? [backup.settings.path_prefix] : []),
    ]),
  ];
  const rotated = [
    `${directories.log}/*.log`,
    ...audited.filter((path) => dirname(path) !== directories.log || !path.endsWith('.log')),
  ];
  const passwords = installed.find((name) => `${config}/${name}` === passwordFileOf(description));
  const variables = [
    // The system's CA directories still apply. NODE_EXTRA_CA_CERTS would cause a warning at each start.
    `SSL_CERT_FILE=${config}/${NODE_FILES.ca}`,
    // The default audit limit. The variable overrides the setting, so it is omitted if the description has one. A percent sign
    // is doubled in a unit file.
    ...(site.config.some((item) => isNamed(item, AUDIT_LIMIT.setting))
      ? []
      : [`${AUDIT_LIMIT.variable}=${AUDIT_PERCENT}%%`]),
  ];
  const unit = asset('unit')
    .replaceAll('/etc/holdfast', config)
    // Remove StateDirectory and LogsDirectory. They would make the unit require their mounts, and systemd never restarts a unit
    // whose requirement has failed.
    .replace(/^(?:State|Logs)Directory.*\n/gm, '')
    .replace(
      /^(?=ExecStart=)/m,
      `ExecStartPre=+/bin/sh ${config}/${NODE_FILES.waitForDisk} ${data} ${directories.log}\n`,
    )
    .replace(/^(?=EnvironmentFile=)/m, variables.map((line) => `Environment=${line}\n`).join(''))
    .replace(
      /(?:^#.*\n)*^ReadWritePaths=.*/m,
      `ReadWritePaths=${writable.map((path) => `-${path}`).join(' ')}`,
    );
  return {
    [NODE_FILES.unit]: GENERATED_NOTICE + unit,
    [NODE_FILES.logrotate]: GENERATED_NOTICE + asset('logrotate').replace(/^[^{]*/, `${rotated.join(' ')} `),
    [NODE_FILES.waitForDisk]: GENERATED_NOTICE + asset('waitForDisk'),
    [NODE_FILES.journald]: GENERATED_NOTICE + JOURNALD,
    [NODE_FILES.rsyslog]: GENERATED_NOTICE + RSYSLOG,
    [NODE_FILES.install]: `#!/bin/sh
${GENERATED_NOTICE}# Run it as root on ${host} after each copy to ${config}. It does not start or restart the server.
set -eu
cd ${config}

id holdfast >/dev/null 2>&1 || useradd --system --user-group --home-dir /nonexistent --shell /usr/sbin/nologin holdfast

for directory in ${writable.join(' ')}; do
  # An empty directory of root is a new mount point. Any other keeps its owner.
  if [ ! -d "$directory" ] || { [ "$(stat -c %u "$directory")" = 0 ] && [ -z "$(ls -A -I lost+found "$directory")" ]; }; then
    install -d -o holdfast -g holdfast -m 0700 "$directory"
  fi
done
${directories.plugins ? `\n# Only root installs plugins.\ninstall -d -o root -g holdfast -m 0750 ${directories.plugins}\n` : ''}
# Only root changes the configuration, and only the server reads it.
chown root:holdfast . ${installed.join(' ')}
chmod 0750 .
chmod 0640 ${installed.join(' ')}
# Root runs it at each start.
chown root ${NODE_FILES.waitForDisk}
chmod 0644 ${NODE_FILES.waitForDisk}
${passwords ? `chown holdfast ${passwords}\nchmod 0400 ${passwords}\n` : ''}
${installing(NODE_FILES.unit)}
${installing(NODE_FILES.logrotate)}
if [ -d /run/systemd/system ]; then systemctl daemon-reload; fi
${installing(NODE_FILES.journald, 'systemctl restart systemd-journald')}
${installing(NODE_FILES.rsyslog, 'systemctl try-restart rsyslog 2>/dev/null || true')}
`,
  };
}
