/**
 * The doctor's check of deployed files. Compares a deployment description with its generated directory, and that directory with
 * the files on each node. Pure.
 */

import type { Examination } from '../survey/survey.ts';
import { finding } from './findings.ts';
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

const HERE = 'this machine';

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
        : [{ ...finding('host-undescribed'), node }];
    if (report.files === undefined)
      return [{ node, gap: 'The files of a node that runs without a configuration file' }];
    const { files } = report;
    return host.files.length === 0
      ? [{ ...finding('host-without-files'), node }]
      : host.files.flatMap((file) => compareFile(node, file, files));
  });
  // Only a node of the same site can report that a host is not a cluster member.
  const isSiteKnown = (site: string) =>
    missing.length === 0 || visits.some(({ report }) => report.cluster_name === site);
  const absent = hosts
    .filter((host) => isSiteKnown(host.site) && ![...visits, ...missing].some(isSame(host)))
    .map(({ node, site }) => ({ ...finding('host-absent', { site }), node }));
  return [...planResults(plan), ...absent, ...ofNodes];
}

function planResults(plan: Generated['plan']): readonly Result[] {
  if (plan.kind === 'no-secrets')
    return [{ node: HERE, gap: 'Whether the generated files follow the description, which needs secrets/' }];
  if (plan.kind === 'refused') return [{ ...finding('description-refused', plan), node: HERE }];
  return plan.paths.length === 0 ? [] : [{ ...finding('files-outdated', plan), node: HERE }];
}

/** Reports only the first outstanding step for a file: copy, install or restart. */
function compareFile(node: string, { name, state }: GeneratedFile, host: NodeFiles): readonly Result[] {
  const found = host.files.find((file) => file.name === name);
  if (found === undefined) return [{ node, gap: `${name}, which the node does not report` }];
  const { copied, installed, awaits_restart } = found;
  const copy = { name, path: `${host.directory}/${name}`, state: copied, directory: host.directory };
  const gaps: Gap[] = [];
  if (copied === 'unreadable') gaps.push({ node, gap: `${name}, which the server may not read` });
  else if (copied !== state) return [{ ...finding('file-not-copied', copy), node }];
  if (installed?.state === 'unreadable')
    return [...gaps, { node, gap: `${installed.path}, which the server may not read` }];
  if (installed?.state === 'missing' && !host.systemd)
    return [...gaps, { node, gap: `${installed.path}, because systemd does not run the server` }];
  if (installed !== undefined && installed.state !== state)
    return [
      {
        ...finding('file-not-installed', {
          ...copy,
          path: installed.path,
          state: installed.state,
          isCopied: copied === state,
        }),
        node,
      },
    ];
  if (!awaits_restart || (installed?.state ?? copied) !== state) return gaps;
  return [{ ...finding('file-awaits-restart', { name, path: installed?.path ?? copy.path }), node }];
}
