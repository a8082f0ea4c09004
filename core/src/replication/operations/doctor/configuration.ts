/** Checks whether a node runs with the settings in its files. It only warns, because the node serves for as long as it runs. */
import { CONFIGURATION } from '@holdfast/api/checks';
import type { NodeCheck } from '@holdfast/api/doctor/report';
import type { ConfigFacts } from '../deps.ts';
import { finding } from '../findings/table.ts';

export function configurationChecks({ failedReload, disk }: ConfigFacts): readonly NodeCheck[] {
  const findings: NodeCheck[] = [];
  if (failedReload !== undefined) findings.push(finding('reload-failed', failedReload));
  if (disk.kind === 'unusable') findings.push(finding('would-not-start', disk));
  if (disk.kind === 'usable' && disk.restart.length > 0)
    findings.push(finding('restart-pending', { names: disk.restart }));
  if (disk.kind === 'usable' && disk.reload.length > 0)
    findings.push(finding('reload-pending', { names: disk.reload }));
  return findings.length > 0
    ? findings
    : [CONFIGURATION.go('The node runs with the configuration and certificates on its disk.')];
}
