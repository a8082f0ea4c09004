/**
 * Plans autopilot's next membership changes. Pure. `voter` means that a server votes now, `wantsVote` that it votes or is being
 * promoted, and `nonVoter` that it is configured never to vote. Each redundancy zone gets one voter. An upgrade moves the votes
 * to nodes of a newer version: it is 'awaiting' until enough of them have joined, and then 'migrating'. A replacement is promoted
 * before the voter that it replaces is demoted, and a round takes away at most one vote. The active node is never demoted or
 * removed: it steps down, and its successor decides.
 */

import { type AutopilotSettings, STABILIZATION_MS_DEFAULT } from '../../model/ha/autopilot-settings.ts';
import { isDead, isHealthy, type ServerHealth } from './health.ts';
import { runsTarget, type Upgrade, upgradeStatus, votesOf } from './upgrade.ts';

export type Change = { readonly kind: 'promote' | 'demote' | 'remove' | 'step-down'; readonly id: string };

/** The smallest number of voters that survives a failure. */
const VOTERS_MIN = 3;

export function planChanges(
  servers: readonly ServerHealth[],
  settings: AutopilotSettings,
  upgrade: Upgrade,
): readonly Change[] {
  const chosen = chooseVoters(servers, settings, upgrade);
  const promotions = chosen.filter(({ wantsVote }) => !wantsVote);
  if (promotions.length > 0) return promotions.map(({ id }) => ({ kind: 'promote', id }));
  const dead = servers.find((server) => mayRemove(server, servers, settings));
  if (dead !== undefined) return [{ kind: 'remove', id: dead.id }];
  const isComplete = chosen.every(({ voter }) => voter) && upgradeStatus(servers, upgrade) !== 'promoting';
  const [surplus] = servers
    .filter((server) => server.wantsVote && !chosen.includes(server))
    .filter(({ voter, nonVoter }) => isComplete || nonVoter || !voter)
    .toSorted((one, other) => rankOf(other) - rankOf(one));
  return surplus === undefined ? [] : [{ kind: surplus.leader ? 'step-down' : 'demote', id: surplus.id }];
}

function chooseVoters(
  servers: readonly ServerHealth[],
  settings: AutopilotSettings,
  upgrade: Upgrade,
): readonly ServerHealth[] {
  const isForming = servers.filter(({ wantsVote }) => wantsVote).length < VOTERS_MIN;
  const stabilizationMs = settings.serverStabilizationTimeMs ?? (isForming ? 0 : STABILIZATION_MS_DEFAULT);
  const isStable = (server: ServerHealth) => isHealthy(server) && server.stableMs >= stabilizationMs;
  const candidates = servers
    .filter((server) => !server.nonVoter && (server.wantsVote || isStable(server)))
    .toSorted((one, other) => rankOf(one) - rankOf(other));
  const preferred = candidates.filter((server) => fitsUpgrade(server, upgrade));
  const chosen = preferred.filter(
    (server) => server.zone === '' || server === preferred.find(({ zone }) => zone === server.zone),
  );

  // Other candidates stand in for a lost zone, and for the nodes that an upgrade still lacks.
  const working = chosen.filter((server) => !hasFailed(server));
  const missing = votersNeeded(servers, upgrade) - working.length;
  const standIns = candidates
    .filter((server) => !chosen.includes(server) && !hasFailed(server))
    .slice(0, Math.max(0, missing));
  const replaced = chosen
    .filter((server) => server.zone !== '' && hasFailed(server))
    .slice(0, standIns.length);
  // A promotion that has not completed is withdrawn from a server that has failed since.
  return [...chosen, ...standIns].filter(
    (server) => !replaced.includes(server) && (server.voter || !hasFailed(server)),
  );
}

function fitsUpgrade(server: ServerHealth, upgrade: Upgrade): boolean {
  if (upgrade.kind === 'migrating') return runsTarget(server, upgrade);
  return upgrade.kind !== 'awaiting' || server.wantsVote || !runsTarget(server, upgrade);
}

function votersNeeded(servers: readonly ServerHealth[], upgrade: Upgrade): number {
  if (upgrade.kind === 'migrating') return upgrade.migration.voters;
  const eligible = servers.filter(({ nonVoter }) => !nonVoter);
  const zones = votesOf(eligible.filter((server) => server.zone !== '' && fitsUpgrade(server, upgrade)));
  const unzoned = eligible.filter(({ zone, wantsVote }) => zone === '' && wantsVote).length;
  const voting = eligible.filter(({ voter }) => voter).length;
  const floor = Math.min(VOTERS_MIN, Math.max(voting, votesOf(eligible)));
  return Math.max(zones === 0 ? 0 : zones + unzoned, floor);
}

/** Whether a server counts as failed. One that is being promoted may take long to catch up, which is not a failure. */
function hasFailed(server: ServerHealth): boolean {
  if (!server.hasLastingProblem) return false;
  return server.voter || server.problem === 'no-contact' || server.problem === 'sealed';
}

/** Ranks a server as a voter. Lower is better. */
function rankOf(server: ServerHealth): number {
  if (server.leader) return 0;
  if (hasFailed(server)) return 4;
  if (server.voter) return 1;
  return server.wantsVote ? 2 : 3;
}

function mayRemove(
  server: ServerHealth,
  servers: readonly ServerHealth[],
  settings: AutopilotSettings,
): boolean {
  if (!isDead(server, settings)) return false;
  if (!server.voter) return true;
  const remaining = servers.filter((other) => other.voter && other !== server);
  return remaining.length >= settings.minQuorum && remaining.filter(isHealthy).length > remaining.length / 2;
}
