/** Checks whether a node runs with the settings in its files. It only warns, because the node serves for as long as it runs. */
import { CONFIGURATION } from '@holdfast/api/checks';
import type { NodeCheck } from '@holdfast/api/doctor/report';
import { utc } from '@holdfast/api/time';
import type { ConfigFacts } from '../deps.ts';

const RELOAD = 'run "systemctl reload holdfast", or send SIGHUP';

export function configurationChecks({ failedReload, disk }: ConfigFacts): readonly NodeCheck[] {
  const findings: NodeCheck[] = [];
  const found = (subject: string, reason: string, remedy: string) =>
    findings.push(CONFIGURATION.of(subject).warn(reason, remedy));
  if (failedReload !== undefined)
    found(
      'last reload',
      `The reload at ${utc(failedReload.time)} failed: ${failedReload.cause}.`,
      `Correct the files, and ${RELOAD}. The server log has the whole message.`,
    );
  if (disk.kind === 'unusable')
    found(
      'next start',
      `The server would not start with the files on disk: ${disk.cause}.`,
      'Correct the files before you restart this node. After a copy of generated files, install.sh sets their owner.',
    );
  if (disk.kind === 'usable' && disk.restart.length > 0)
    found(
      'restart',
      `Changed on disk, and waiting for a restart: ${disk.restart.join(', ')}.`,
      'Run "systemctl restart holdfast", on one node at a time.',
    );
  if (disk.kind === 'usable' && disk.reload.length > 0)
    found(
      'reload',
      `Changed on disk, and not loaded yet: ${disk.reload.join(', ')}.`,
      `A reload is enough: ${RELOAD}.`,
    );
  return findings.length > 0
    ? findings
    : [CONFIGURATION.go('The node runs with the configuration and certificates on its disk.')];
}
