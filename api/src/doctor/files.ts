/**
 * The doctor's check of deployed files. Compares a deployment description with its generated directory, and that directory with
 * the files on each node. Pure.
 */

import { FILES } from '../checks.ts';
import type { Examination } from '../survey/survey.ts';
import { type FileState, hostOf, type LocatedCheck, type NodeFiles } from './report.ts';

type GeneratedFile = { readonly name: string; readonly state: FileState };

/**
 * The directory that `deploy generate` wrote from the description (deployment.hcl): the files of each host, and the sites that
 * run as Kubernetes pods.
 */
export type Generated = {
  /** What `deploy generate` would do. `paths` are the files that it would change. */
  readonly plan:
    | { readonly kind: 'planned'; readonly paths: readonly string[] }
    | { readonly kind: 'refused'; readonly problem: string }
    | { readonly kind: 'no-secrets' };
  /** `node` is the `host:port` of its API. */
  readonly hosts: readonly {
    readonly node: string;
    readonly site: string;
    readonly files: readonly GeneratedFile[];
  }[];
  readonly podSites: readonly string[];
};

/** Something that could not be checked, although nothing is wrong. It is not a finding. */
export type Gap = { readonly node: string; readonly gap: string };

type Result = LocatedCheck | Gap;

/** The report's sentence about what this check never compares. */
export const NEVER_COMPARED = 'Keys and other secrets on the hosts, and the files of HAProxy and Prometheus.';

const PATHS_SHOWN_MAX = 5;
const HERE = 'this machine';
const DRY_RUN = 'holdfast operator deploy generate -dry-run deployment.hcl';

/**
 * Returns a warning for each host or file that differs from the generated directory, and a `Gap` for each that could not be
 * checked.
 */
export function compareFiles({ visits, missing }: Examination, generated: Generated): readonly Result[] {
  const { plan, hosts, podSites } = generated;
  const isSame = (one: { readonly node: string }) => (other: { readonly node: string }) =>
    hostOf(one.node) === hostOf(other.node);
  const ofNodes = visits.flatMap((visit): readonly Result[] => {
    const { node, report } = visit;
    const host = hosts.find(isSame(visit));
    if (host === undefined)
      return podSites.includes(report.cluster_name)
        ? [{ node, gap: 'The files of a pod' }]
        : [warning(node, '', 'The description does not have this host.', 'Add it, or remove the node.')];
    if (report.files === undefined)
      return [{ node, gap: 'The files of a node that runs without a configuration file' }];
    const { files } = report;
    return host.files.length === 0
      ? [warning(node, '', 'No files were generated for this host.', `Run "${DRY_RUN}".`)]
      : host.files.flatMap((file) => compareFile(node, file, files));
  });
  // Only a node of the same site can report that a host is not a cluster member.
  const isSiteKnown = (site: string) =>
    missing.length === 0 || visits.some(({ report }) => report.cluster_name === site);
  const absent = hosts
    .filter((host) => isSiteKnown(host.site) && ![...visits, ...missing].some(isSame(host)))
    .map(({ node, site }) =>
      warning(
        node,
        '',
        `The description has this host in ${site}, but no such node was found.`,
        'Copy its files, run install.sh and "systemctl enable --now holdfast" there, or remove it from the description.',
      ),
    );
  return [...planResults(plan), ...absent, ...ofNodes];
}

function planResults(plan: Generated['plan']): readonly Result[] {
  if (plan.kind === 'no-secrets')
    return [{ node: HERE, gap: 'Whether the generated files follow the description, which needs secrets/' }];
  if (plan.kind === 'refused')
    return [warning(HERE, '', `The files cannot be generated: ${plan.problem}.`, `Run "${DRY_RUN}".`)];
  const more = plan.paths.length - PATHS_SHOWN_MAX;
  const paths = plan.paths.slice(0, PATHS_SHOWN_MAX).join(', ') + (more > 0 ? ` and ${more} more` : '');
  const remedy = `See the changes with "${DRY_RUN}". Then generate the files, and copy them to the hosts.`;
  return paths === '' ? [] : [warning(HERE, '', `Generating the files again would change ${paths}.`, remedy)];
}

/** Reports only the first outstanding step for a file: copy, install or restart. */
function compareFile(node: string, { name, state }: GeneratedFile, host: NodeFiles): readonly Result[] {
  const found = host.files.find((file) => file.name === name);
  if (found === undefined) return [{ node, gap: `${name}, which the node does not report` }];
  const { copied, installed, awaits_restart } = found;
  const install = `run "sh ${host.directory}/install.sh"`;
  const fault = (path: string, is: FileState) =>
    `${path} ${is === 'missing' ? 'is missing' : 'differs from the generated file'}.`;
  const gaps: Gap[] = [];
  if (copied === 'unreadable') gaps.push({ node, gap: `${name}, which the server may not read` });
  else if (copied !== state) {
    const remedy = `Copy nodes/HOST/* and secrets/nodes/HOST/* to ${host.directory} on the host, and ${install} there.`;
    return [warning(node, name, fault(`${host.directory}/${name}`, copied), remedy)];
  }
  if (installed?.state === 'unreadable')
    return [...gaps, { node, gap: `${installed.path}, which the server may not read` }];
  if (installed?.state === 'missing' && !host.systemd)
    return [...gaps, { node, gap: `${installed.path}, because systemd does not run the server` }];
  if (installed !== undefined && installed.state !== state) {
    const remedy = `On the host, ${install}${copied === state ? '' : ' after copying nodes/HOST/*'}.`;
    return [warning(node, name, fault(installed.path, installed.state), remedy)];
  }
  if (!awaits_restart || (installed?.state ?? copied) !== state) return gaps;
  const reason = `${installed?.path ?? `${host.directory}/${name}`} has changed since the server started.`;
  return [warning(node, name, reason, 'Run "systemctl restart holdfast", on one node at a time.')];
}

function warning(node: string, subject: string, reason: string, remedy: string): LocatedCheck {
  return { ...FILES.of(subject).warn(reason, remedy), node };
}
