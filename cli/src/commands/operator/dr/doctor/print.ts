import type { DeploymentFinding, DeploymentReport } from '@holdfast/api/doctor/report';
import { table } from '../../../../output/table.ts';
import { hangingIndent } from '../responses.ts';

const INDENT = 9;

/** Formats the report as paragraphs. Other servers wrote parts of them, so control characters are removed. */
export function deploymentText({
  nodes,
  checks,
  findings,
  not_checked,
  summary,
}: DeploymentReport): readonly string[] {
  return [
    table([
      ['Node', 'Cluster', 'Role', 'Version', 'State'],
      ...nodes.map(({ node, cluster_name, role, version, state }) => [
        node,
        cluster_name,
        role,
        version,
        state,
      ]),
    ]),
    table([['Check', 'State', 'Result'], ...checks.map((check) => [check.name, check.state, check.summary])]),
    ...findings.map(findingText),
    ...(not_checked.length > 0
      ? [['Not checked:', ...not_checked.map((gap) => hangingIndent('  - ', gap))].join('\n')]
      : []),
    summary,
  ].map((paragraph) => paragraph.replace(/[^\P{C}\n]/gu, ''));
}

function findingText({ state, name, subject, nodes, reason, remedy }: DeploymentFinding): string {
  const indent = ' '.repeat(INDENT);
  return [
    hangingIndent(state.padEnd(INDENT), `${name}${subject && ` (${subject})`} on ${nodes.join(', ')}`),
    hangingIndent(indent, reason),
    hangingIndent(indent, remedy),
  ].join('\n');
}
