/**
 * Automated upgrades: the votes move to nodes of a newer version once enough of them have joined. Pure.
 *
 * Only a non-voter starts a migration. Voters that are upgraded in place keep their votes, and so do the others. `wantsVote`
 * means that a server votes or is being promoted, and `nonVoter` that it is configured never to vote.
 */

import type { AutopilotSettings } from '../../model/ha/autopilot-settings.ts';
import type { RaftCandidate } from '../../model/ha/raft.ts';
import { upgradeVersionOf } from '../../model/ha/raft.ts';
import { isHealthy, type ServerHealth } from './health.ts';

/** The oldest release that can be a node of the same cluster. */
export const OLDEST_PEER = '0.5.0';
export const TOO_OLD = `it runs a release before ${OLDEST_PEER}: upgrade every node to ${OLDEST_PEER} first, or stop all nodes and upgrade them together`;

/** A migration that has begun. It is stored, because the active node changes before it ends. */
export type Migration = {
  readonly version: string;
  /** How many voters the cluster had before. */
  readonly voters: number;
};

export type Upgrade = { readonly targetVersion: string } & (
  | { readonly kind: 'disabled' | 'idle' | 'awaiting' }
  | { readonly kind: 'migrating'; readonly migration: Migration }
);

/** Whether a server runs the version that the cluster is upgrading to. */
export function runsTarget(
  server: RaftCandidate,
  { targetVersion }: Pick<Upgrade, 'targetVersion'>,
): boolean {
  return compareVersions(upgradeVersionOf(server), targetVersion) === 0;
}

/** Returns the state of the automated upgrade. `begun` is the stored migration, if any. */
export function upgradeOf(
  servers: readonly ServerHealth[],
  settings: AutopilotSettings,
  begun: Migration | undefined,
): Upgrade {
  const eligible = servers.filter(({ nonVoter }) => !nonVoter);
  const targetVersion = eligible.map(upgradeVersionOf).toSorted(compareVersions).at(-1) ?? '';
  if (settings.disableUpgradeMigration) return { kind: 'disabled', targetVersion };
  const target = eligible.filter((server) => runsTarget(server, { targetVersion }));
  if (target.length === eligible.length) return { kind: 'idle', targetVersion };
  if (begun?.version === targetVersion) return { kind: 'migrating', targetVersion, migration: begun };
  const voters = eligible.filter(({ wantsVote }) => wantsVote);
  const healthy = target.filter(isHealthy);
  return healthy.some(({ wantsVote }) => !wantsVote) && votesOf(healthy) >= votesOf(voters)
    ? { kind: 'migrating', targetVersion, migration: { version: targetVersion, voters: votesOf(voters) } }
    : { kind: 'awaiting', targetVersion };
}

/** Vault's `upgrade_info.status`. */
export function upgradeStatus(servers: readonly ServerHealth[], upgrade: Upgrade): string {
  if (upgrade.kind === 'awaiting') return 'await-new-voters';
  if (upgrade.kind !== 'migrating') return upgrade.kind;
  const voters = servers.filter(({ voter }) => voter);
  const old = voters.filter((server) => !runsTarget(server, upgrade));
  if (old.length === 0) return 'await-server-removal';
  if (voters.length - old.length < upgrade.migration.voters) return 'promoting';
  return old.every(({ leader }) => leader) ? 'leader-transfer' : 'demoting';
}

/** Counts the votes that these servers can have: one for each redundancy zone, and one for each server outside of a zone. */
export function votesOf(servers: readonly RaftCandidate[]): number {
  const zoned = servers.filter(({ zone }) => zone !== '');
  return servers.length - zoned.length + new Set(zoned.map(({ zone }) => zone)).size;
}

/** Semantic versions: a pre-release precedes its release, and build metadata is ignored. */
export function compareVersions(one: string, other: string): number {
  const [a, b] = [partsOf(one), partsOf(other)];
  const release = compareFields(a.release, b.release, '0');
  if (release !== 0) return release;
  if (a.pre === '' || b.pre === '') return Number(a.pre === '') - Number(b.pre === '');
  return compareFields(a.pre, b.pre, '');
}

function partsOf(version: string): { readonly release: string; readonly pre: string } {
  const [release = '', ...pre] = version.replace(/^v|\+.*$/g, '').split('-');
  return { release, pre: pre.join('-') };
}

function compareFields(one: string, other: string, missing: string): number {
  const [a, b] = [one.split('.'), other.split('.')];
  for (let at = 0; at < Math.max(a.length, b.length); at++) {
    const [x = missing, y = missing] = [a[at], b[at]];
    const order = /^\d+$/.test(x) && /^\d+$/.test(y) ? Number(x) - Number(y) : Number(x > y) - Number(x < y);
    if (order !== 0) return order;
  }
  return 0;
}
