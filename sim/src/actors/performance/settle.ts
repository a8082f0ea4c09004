/**
 * The liveness phase of a performance replication set (R44). First each region gets one DR primary. Unless the performance roles
 * were changed, the links must then resume without an operator, except at an address that a secondary no longer has, or where
 * the primary reports a pause.
 */
import { toHex } from '@holdfast/core/base/bytes';
import { loadCertificate } from '@holdfast/core/replication/link/enroll/credentials';
import { addressesOf } from '@holdfast/core/replication/link/primary-link';
import type { RoleRow } from '@holdfast/core/replication/performance/rows';
import type { Machine } from '../../world/machine.ts';
import { type PerformanceSet, type Region, ROLE_KEY } from '../../world/performance-set.ts';
import { heal } from '../faults.ts';
import { settle } from '../settle.ts';
import { command, primaryOf, rejoin, resumePaused, stateToward } from './commands.ts';
import { secondaries } from './operator.ts';
import { hasDr, join } from './story.ts';

const CONVERGE_MS_MAX = 40_000;
/** How long a secondary may stay unconnected before the operator gives it a new activation token, ms. */
const PATIENCE_MS = 6000;
const POLL_MS = 1000;

/** Waits until every other region streams from one primary, and returns whether they do. If not, that is a violation. */
export async function settleSet(set: PerformanceSet): Promise<boolean> {
  const { environment } = set;
  await heal(environment);
  await Promise.all(set.regions.filter(hasDr).map(({ world }) => settle(world)));
  const end = environment.now + CONVERGE_MS_MAX;
  for (let nextHelp = environment.now + PATIENCE_MS; environment.violations.length === 0;) {
    const primary = primaryOf(set);
    const apart = await regionsApart(set, primary);
    if (apart.length === 0) return true;
    if (environment.now > end) environment.violate('R44', `no convergence of ${apart.join(' and ')}`);
    else if (environment.now >= nextHelp) {
      await help(set, primary);
      nextHelp = environment.now + PATIENCE_MS;
    }
    await environment.scheduler.sleep(POLL_MS);
  }
  return false;
}

/** The names of the regions that do not stream from `primary`. */
export async function regionsApart(set: PerformanceSet, primary: Machine | undefined): Promise<string[]> {
  const apart: string[] = [];
  for (const region of set.regions) {
    const machine = region.isJoined ? set.activeIn(region) : undefined;
    if (primary === undefined || machine === undefined) apart.push(region.name);
    else if (machine !== primary && (await stateToward(set, primary, machine)) !== 'stream-wals')
      apart.push(region.name);
  }
  return apart;
}

async function help(set: PerformanceSet, primary: Machine | undefined): Promise<void> {
  const { promotions } = set.environment.scenario;
  if (primary === undefined) return promotions ? promoteNewest(set) : undefined;
  await resumePaused(set, primary);
  for (const region of set.regions) if (!region.isJoined) await finishJoining(set, primary, region);
  if (!promotions) return restoreAddress(set, primary);
  checkFenced(set, primary);
  for (const machine of secondaries(set, primary))
    if ((await stateToward(set, primary, machine)) === undefined) await rejoin(set, primary, machine);
}

/** An initial sync cannot continue after a promotion. It is cancelled, and starts again with a new activation token. */
async function finishJoining(set: PerformanceSet, primary: Machine, region: Region): Promise<void> {
  const machine = set.machine(region.name);
  const isSyncing = machine.vault?.core.replication.performance.mode() === 'bootstrapping';
  if (isSyncing && region.activatedIn !== set.epochOn(primary)?.id)
    await command(set, machine, 'secondary/disable');
  await join(set, primary, region);
}

/**
 * After a DR failover, the former primary is not advertised until it has rejoined. A secondary that is away from then until the
 * failback has to be given the address. One that has never had it gets no help.
 */
async function restoreAddress(set: PerformanceSet, primary: Machine): Promise<void> {
  const hasAddress = (role: RoleRow | undefined) =>
    role?.mode === 'secondary' && role.link !== undefined && addressesOf(role.link).includes(primary.address);
  for (const machine of secondaries(set, primary)) {
    const roles = set.versionsOn(machine, ROLE_KEY).map(({ value }) => set.entries.document<RoleRow>(value));
    if (roles.some(hasAddress) && !hasAddress(set.roleOn(machine)))
      await command(set, machine, 'secondary/update-primary', { update_primary_addrs: [primary.address] });
  }
}

/** Checks that a promoted secondary has notified its former primary, and that the former primary has stopped (R45). */
function checkFenced(set: PerformanceSet, primary: Machine): void {
  const role = set.roleOn(primary);
  const link = role.mode === 'primary' ? role.formerly : undefined;
  const crypto = primary.vault?.core.env.crypto;
  if (link === undefined || crypto === undefined) return;
  const pin = toHex(crypto.spkiFingerprint(loadCertificate(link.identity).certificate));
  for (const machine of secondaries(set, primary)) {
    const isReached =
      addressesOf(link).includes(machine.address) && set.enrolledOn(machine).some((each) => each.pin === pin);
    if (isReached && set.modeOn(machine) === 'primary')
      set.environment.violate(
        'R45',
        `${machine.name} is a primary still, long after ${primary.name} was promoted`,
      );
  }
}

async function promoteNewest(set: PerformanceSet): Promise<void> {
  const machines = set.regions
    .flatMap((region) => (region === set.filtered ? [] : (set.activeIn(region) ?? [])))
    .sort((x, y) => (set.epochOn(y)?.counter ?? 0) - (set.epochOn(x)?.counter ?? 0));
  // Force is needed when the successor that all have learned of lost its promotion in a DR failover.
  for (const force of [false, true]) {
    for (const machine of machines.filter((each) => set.progressOn(each)?.partial !== true))
      if (await command(set, machine, 'secondary/promote', { force })) return;
  }
}
