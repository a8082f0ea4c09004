/**
 * Builds the doctor's report: compares the reports of all nodes, and merges their findings (checks that did not pass). No check
 * passes while a node is missing. Pure.
 */

import { PRIMARY_LEFT, SECONDARY_LEFT } from '../conditions/shared-advice.ts';
import { counted } from '../counted.ts';
import { bySeverity, isFinding, worstOf } from '../severity.ts';
import {
  addressOf,
  clusterLabel,
  type Examination,
  type MissingNode,
  type Site,
  type Survey,
  servingSite,
} from '../survey/survey.ts';
import { clusterWithAddress, primariesIn } from '../who-serves.ts';
import { compareFiles, type Gap, type Generated, NEVER_COMPARED } from './files.ts';
import { finding } from './findings.ts';
import {
  authorityOf,
  type DeploymentFinding,
  type DeploymentReport,
  DOCTOR_CHECKS,
  type DoctorCheckName,
  type LocatedCheck as Located,
  type NodeCheck,
  PUBLIC_NAME,
} from './report.ts';

type Visits = Examination['visits'];

/** The largest tolerated clock skew, the same as in the readiness check of a secondary. */
const SKEW_MS_MAX = 5000;

/** The summary of each check when it passes. A check that is not listed uses the reason of the first node that passes it. */
const PASSED: Readonly<Partial<Record<DoctorCheckName, string>>> = {
  nodes: 'Every listed node is unsealed and responds.',
  settings: 'The settings and versions agree.',
  configuration: 'Every node runs with the configuration on its disk.',
  files: 'The hosts have the files of the description.',
  network: 'Every node reaches the others.',
  clocks: 'The clocks agree.',
  'public-name': 'It leads to the serving primary.',
  certificates: 'The names match, and none expires soon.',
  backups: 'The backups are recent, and every node finds the files.',
  plugins: 'Every node has the registered binaries.',
};
/** Checks that compare nodes with each other, so that no single node reports them. */
const COMPARISONS: readonly DoctorCheckName[] = ['nodes', 'settings', 'files', 'clocks'];

/** Builds the doctor's report. `sites` says which clusters serve, also those that gave no report. Files are checked only with `generated`. */
export function assessDeployment(
  survey: Pick<Survey, 'sites' | keyof Examination>,
  generated?: Generated,
): DeploymentReport {
  const examination = { visits: [], missing: [], ...survey };
  const { sites, visits } = examination;
  const otherPrimaries = unreportedPrimaries(visits, sites);
  const missing = [
    ...otherPrimaries,
    ...examination.missing.filter(({ node }) => !otherPrimaries.some((rival) => rival.node === node)),
  ];
  const isSplit = otherPrimaries.length > 0 || clustersOf(primariesOf(visits)).length > 1;
  const fileResults = generated ? compareFiles(examination, generated) : [];
  const gaps: Partial<Record<DoctorCheckName, readonly Gap[]>> = {
    configuration: visits
      .filter(({ report }) => !report.checks.some(({ name }) => name === 'configuration'))
      .map(({ node }) => ({
        node,
        gap: 'The configuration of a node that runs without a file',
      })),
    files: fileResults.filter((result) => 'gap' in result),
  };
  const all: readonly Located[] = [
    ...missing.map(({ node, problem, cluster_id }) => ({ ...problem, node, peer: cluster_id })),
    ...roleChecks({ ...examination, missing }),
    ...settingChecks(visits),
    ...fileResults.filter((result) => 'state' in result),
    ...clockChecks(visits),
    ...untriedRoutes(visits),
    ...ownChecks(examination),
    ...publicChecks(examination),
  ];
  const findings = mergeFindings(all.filter(isFinding).map((check) => withRemedy(check, sites, isSplit)));
  const stateOfNode = (node: string) => worstOf(findings.filter(({ nodes }) => nodes.includes(node)));
  const total = visits.length + missing.length;
  const unchecked =
    missing.length === 0 ? '' : ` ${missing.length} of ${counted(total, 'known node')} could not be checked.`;
  return {
    state: worstOf(findings),
    summary:
      findings.length === 0
        ? `The deployment is healthy: ${counted(total, 'node')} checked.`
        : `The deployment has ${counted(findings.length, 'finding')}${isSplit ? ', including split brain' : ''}.${unchecked}`,
    nodes: [
      ...visits.map(({ node, report: { cluster_name, role, active, version } }) => ({
        node,
        cluster_name,
        role: `${role}, ${active ? 'active' : 'standby'}`,
        version,
        state: stateOfNode(node),
      })),
      ...missing.map(({ node, cluster_name }) => ({
        node,
        cluster_name,
        role: '',
        version: '',
        state: 'unknown' as const,
      })),
    ],
    // `Object.keys` loses the type of the keys.
    checks: (Object.keys(DOCTOR_CHECKS) as DoctorCheckName[])
      .filter((name) => name !== 'files' || generated)
      .map((name) => {
        const found = findings.filter((one) => one.name === name);
        if (found.length > 0)
          return { name, state: worstOf(found), summary: `${counted(found.length, 'finding')}.` };
        if (missing.length > 0)
          return {
            name,
            state: 'unknown',
            summary: `Checked on ${visits.length} of ${counted(total, 'node')}.`,
          };
        if (gaps[name]?.length)
          return { name, state: 'unknown', summary: 'No finding, but not everything could be checked.' };
        const passed = all.find((check) => check.name === name);
        const summary = passed || COMPARISONS.includes(name) ? (PASSED[name] ?? passed?.reason) : undefined;
        return summary === undefined
          ? { name, state: 'skipped', summary: 'Not configured.' }
          : { name, state: 'go', summary };
      }),
    findings,
    not_checked: [
      ...[...Map.groupBy(Object.values(gaps).flat(), ({ gap }) => gap)].map(
        ([gap, all]) => `${gap}: ${all.map(({ node }) => node).join(', ')}.`,
      ),
      ...(generated ? [NEVER_COMPARED] : []),
    ],
  };
}

/** Replaces the remedy of a finding that follows from the state of the sites, which a single node does not see. */
function withRemedy({ peer, ...check }: Located, sites: readonly Site[], isSplit: boolean): Located {
  if (isSplit && check.name === 'public-name')
    return {
      ...check,
      remedy: 'End the split brain first: both primaries pass the health check of a load balancer.',
    };
  const left = sites.find(({ cluster_id, state }) => peer && cluster_id === peer && state === 'left');
  if (left === undefined) return check;
  const [name, primary] = [clusterLabel(left), servingSite(sites)];
  const step = primary ? SECONDARY_LEFT({ peer: name, primary: clusterLabel(primary) }) : PRIMARY_LEFT;
  return { ...check, remedy: `${name} has left this replication set. ${step}` };
}

function mergeFindings(checks: readonly Located[]): readonly DeploymentFinding[] {
  const findings = new Map<string, DeploymentFinding>();
  for (const { node, ...check } of checks) {
    const key = JSON.stringify([check.name, check.subject, check.state, check.reason]);
    findings.set(key, { ...check, nodes: [...new Set([...(findings.get(key)?.nodes ?? []), node])] });
  }
  return [...findings.values()].toSorted(bySeverity);
}

function clustersOf(visits: Visits): readonly Visits[] {
  return [...Map.groupBy(visits, ({ report }) => report.cluster_id).values()];
}

function primariesOf(visits: Visits): Visits {
  return visits.filter(({ report }) => report.role === 'primary' && report.active);
}

/** Returns the primaries of a split brain that gave no report. A report overrides an observed state, which may be cached. */
function unreportedPrimaries(visits: Visits, sites: readonly Site[]): readonly MissingNode[] {
  const isIn = (nodes: Visits, { cluster_id }: Site) =>
    nodes.some(({ report }) => report.cluster_id === cluster_id);
  const primaries = visits.filter(({ report }) => report.role === 'primary');
  const writers = primariesIn(sites).filter((seen) => isIn(primaries, seen) || !isIn(visits, seen));
  const [newest, ...rivals] = writers.map(clusterWithAddress);
  if (newest === undefined || rivals.length === 0) return [];
  return writers
    .filter((site) => !isIn(visits, site))
    .map((site) => ({
      node: authorityOf(addressOf(site)),
      cluster_name: site.cluster_name,
      cluster_id: site.cluster_id,
      problem: finding('unreported-primary', { newest, rivals }),
    }));
}

/**
 * Returns the checks that the nodes ran themselves. If the public name verifies although no node has it, a load balancer
 * terminates TLS, and no node needs it.
 */
function ownChecks({ visits, publicHealth }: Examination): readonly Located[] {
  const checks = visits.flatMap(({ node, report }) => report.checks.map((check) => ({ ...check, node })));
  const publicNameChecks = checks.filter(
    ({ name, subject }) => name === 'certificates' && subject === PUBLIC_NAME,
  );
  const isTerminated =
    publicHealth !== undefined &&
    !('problem' in publicHealth) &&
    primariesOf(visits).length > 0 &&
    publicNameChecks.every(isFinding);
  return isTerminated ? checks.filter((check) => !publicNameChecks.includes(check)) : checks;
}

function roleChecks({ visits, missing }: Examination): readonly Located[] {
  const at = (nodes: Visits, check: NodeCheck) => nodes.map(({ node }) => ({ ...check, node }));
  const primaries = primariesOf(visits);
  if (clustersOf(primaries).length > 1) return at(primaries, finding('split-brain'));
  if (missing.length > 0) return [];
  const leaderless = clustersOf(visits).filter((nodes) => !nodes.some(({ report }) => report.active));
  if (leaderless.length > 0) return at(leaderless.flat(), finding('no-active-node'));
  return primaries.length > 0 ? [] : at(visits, finding('no-primary'));
}

function settingChecks(visits: Visits): readonly Located[] {
  const settings = Map.groupBy(
    visits.flatMap(({ report }) => report.settings),
    ({ name }) => name,
  );
  return [...settings].flatMap(([name, all]) =>
    (all.some(({ scope }) => scope === 'deployment') ? [visits] : clustersOf(visits)).flatMap((nodes) =>
      disagreements(name, nodes),
    ),
  );
}

/**
 * Reports the nodes whose setting differs from the majority. A tie goes to the primary, which comes first. Nodes that do not
 * report a setting are left out.
 */
function disagreements(subject: string, visits: Visits): readonly Located[] {
  const values = visits.flatMap(({ node, report }) =>
    report.settings.filter(({ name }) => name === subject).map(({ value }) => ({ node, value })),
  );
  const [usual = [], ...others] = [...Map.groupBy(values, ({ value }) => value).values()].toSorted(
    (one, other) => other.length - one.length,
  );
  const [example] = usual;
  if (example === undefined) return [];
  const majority = { name: subject, usual: example.value, example: example.node, others: usual.length - 1 };
  return others
    .flat()
    .map(({ node, value }) => ({ ...finding('setting-differs', { ...majority, value }), node }));
}

/** Compares each clock with the median. Only a difference that the duration of the calls cannot explain counts as skew. */
function clockChecks(visits: Visits): readonly Located[] {
  const median = visits.toSorted((one, other) => one.aheadMs[0] - other.aheadMs[0])[visits.length >> 1];
  if (median === undefined) return [];
  return visits.flatMap(({ node, aheadMs: [min, max] }): readonly Located[] => {
    const skewMs = Math.max(min - median.aheadMs[1], median.aheadMs[0] - max);
    if (skewMs < SKEW_MS_MAX) return [];
    return [
      { ...finding('clock-skewed', { skewMs, isAhead: min > median.aheadMs[1], other: median.node }), node },
    ];
  });
}

/** Reports the routes that were not tested: a node tries only the addresses that it has learned. */
function untriedRoutes(visits: Visits): readonly Located[] {
  return visits.flatMap(({ node, report }) =>
    visits
      .map((other) => other.report)
      .filter(({ role }) => role !== report.role)
      .map((other) => ({ address: other.site_address ?? other.cluster_address, cluster: other.cluster_name }))
      .filter(
        ({ address }) =>
          !report.checks.some(({ name, subject }) => name === 'network' && subject === address),
      )
      .map((route) => ({ ...finding('route-untried', route), node })),
  );
}

/** Checks `public_addr`. Unlike the nodes, the machine that runs the doctor verifies the certificate, as a client does. */
function publicChecks({ visits, publicHealth }: Examination): readonly Located[] {
  if (publicHealth === undefined) return [];
  const node = 'this machine';
  if ('problem' in publicHealth)
    return [{ ...finding('public-address-unread', publicHealth), state: publicHealth.problem.state, node }];
  const primaries = primariesOf(visits);
  if (primaries.length === 0 || primaries.some(({ report }) => report.cluster_id === publicHealth.cluster_id))
    return [];
  return [{ ...finding('public-address-elsewhere'), node }];
}
