/**
 * Applies an operator's change to the automatic failover settings. "The pair" is the primary and its designated secondary. "The
 * record" is their shared state at the witness, where a cluster must write a claim before it is promoted. The primary's write
 * lease is held by grants from its secondaries, or by renewals of the record.
 *
 * Invariants
 *   -  The pair is disarmed when the primary stores a change, so no takeover happens under the former settings.
 *   -  Before the mode is `on`, the lease is held, and the record and every secondary say that a promotion must claim.
 *   -  Only a new renewal or new grants let it leave `on`: a promotion may be under way. A suspension overrides this.
 */
import { badRequest, Refusal } from '../../../base/refusal.ts';
import { goDuration } from '../../../base/time.ts';
import { ASSUMED_RENEWALS_FEATURE } from '../../../model/tokens/assumed-renewal.ts';
import { listSecondaries } from '../known-secondaries.ts';
import type { WitnessParts } from './parts.ts';
import type { PrimarySide } from './primary-side.ts';
import {
  applySettingsChange,
  type FailoverSettings,
  promisesRenewals,
  type SettingsChange,
  whyUnsafe,
} from './settings.ts';
import { WITNESS_TEXT } from './texts.ts';
import { RESPONSE_MS_MAX } from './timing.ts';

type Secondary = { readonly id: string; readonly clusterId: string; readonly name?: string | undefined };

export async function configureAutoFailover(
  parts: WitnessParts,
  side: PrimarySide,
  change: SettingsChange,
): Promise<void> {
  const { deps, report } = parts;
  const before = parts.settings();
  const secondaries = await activatedSecondaries(parts, side);
  const next = { ...applySettingsChange(before, change), ...designation(before, change, secondaries) };
  // A cluster whose delay has become too short for it can still be paused and turned off.
  const isStopping = (next.mode === 'off' || change.paused === true) && next.delayMs === before.delayMs;
  const unsafe = whyUnsafe(next, isStopping ? 0 : (deps.leadership?.electionMs() ?? 0));
  if (unsafe !== undefined) throw badRequest(unsafe);
  const repairs = change.mode === before.mode && side.renewer.needsOperator;
  const setsUp = next.mode !== 'off' && (repairs || needsSetup(before, next));
  // Even a command without a change stores the settings, which turns on assumed renewals in a pair that 0.4.0 has set up.
  if (!setsUp && isSame(before, next))
    return before.mode === 'on' ? store(parts, parts.settings()) : undefined;
  if (setsUp) await checkWitness(side);
  side.run();
  await side.whileDisarmed('its settings are being changed', async (isFree) => {
    if (!isFree || (next.mode !== 'on' && !(await side.confirmLease()))) mustBeOffOrSuspended(parts);
    if (setsUp) await setUp(parts, side, { ...next, primaryClusterId: parts.clusterId() }, secondaries);
    else await store(parts, next);
  });
  report('auto-failover-configured', 'info', describe(next));
  // The change holds either way. A secondary that misses it finds it in the record.
  if (!setsUp || next.mode !== 'on') await silentAmong(parts, side, parts.guard.following());
}

/** For a command that could not rule out a takeover: throws Refusal 503 if the mode is `on`, unless an operator has suspended it. */
export function mustBeOffOrSuspended({ settings, guard }: WitnessParts): void {
  if (settings().mode === 'on' && guard.suspension()?.reason !== 'operator')
    throw new Refusal(503, WITNESS_TEXT.notDisarmed);
}

/** Lists the activated secondaries. A cluster that has rejoined may have several IDs, and the one in use comes first. */
async function activatedSecondaries(
  { deps }: WitnessParts,
  side: PrimarySide,
): Promise<readonly Secondary[]> {
  const known = await deps.barrier.read(listSecondaries);
  const isInUse = ({ id, clusterId }: Secondary) => Number(side.sessionOf(clusterId)?.id === id);
  return known
    .flatMap(({ id, usedBy }) =>
      usedBy === undefined ? [] : [{ id, clusterId: usedBy, name: side.sessionOf(usedBy)?.clusterName }],
    )
    .sort((a, b) => isInUse(b) - isInUse(a));
}

/** Returns the settings that name the designated secondary after `change`. Refusal 400 if it is unknown or ambiguous. */
function designation(
  before: FailoverSettings,
  { secondary, mode }: SettingsChange,
  secondaries: readonly Secondary[],
): Partial<FailoverSettings> {
  const as = ({ id, clusterId }: Secondary) => ({ secondary: id, secondaryClusterId: clusterId });
  const ids = secondaries.map(({ id }) => id);
  if (secondary) {
    const named =
      secondaries.find(({ id }) => id === secondary) ??
      onlyCluster(secondaries.filter(({ name }) => name === secondary));
    if (named !== undefined) return as(named);
    if (mode !== 'off') throw badRequest(WITNESS_TEXT.unknownSecondary(secondary, ids));
  }
  const isEnrolled = secondaries.some(({ clusterId }) => clusterId === before.secondaryClusterId);
  if (mode === undefined || mode === 'off' || isEnrolled || (before.mode === 'on' && ids.length === 0))
    return { secondary: before.secondary };
  const rebuilt = secondaries.find(({ id }) => id === before.secondary);
  if (rebuilt !== undefined) return as(rebuilt);
  const only = onlyCluster(secondaries);
  if (only !== undefined) return as(only);
  throw badRequest(WITNESS_TEXT.whichSecondary(ids));
}

/** Returns the first secondary, if all are IDs of one cluster. */
function onlyCluster([first, ...others]: readonly Secondary[]): Secondary | undefined {
  return others.every(({ clusterId }) => clusterId === first?.clusterId) ? first : undefined;
}

function needsSetup(before: FailoverSettings, next: FailoverSettings): boolean {
  return (
    (before.mode !== 'on' && before.mode !== next.mode) ||
    before.secondaryClusterId !== next.secondaryClusterId
  );
}

function isSame(before: FailoverSettings, next: FailoverSettings): boolean {
  return JSON.stringify(before) === JSON.stringify({ ...next, revision: before.revision });
}

async function checkWitness(side: PrimarySide): Promise<void> {
  const failure = await side.client.probe(side.signal);
  if (failure !== undefined) throw badRequest(failure.error);
}

/** Writes the record anew, and stores the settings once the designated secondary has found it in its own witness. */
async function setUp(
  parts: WitnessParts,
  side: PrimarySide,
  next: FailoverSettings,
  secondaries: readonly Secondary[],
): Promise<void> {
  const designated = { id: next.secondary, clusterId: next.secondaryClusterId };
  const confirm = async () => {
    const silent = await silentAmong(parts, side, [designated, ...secondaries]);
    if (silent !== undefined) throw badRequest(WITNESS_TEXT.notAnswering(silent.id));
  };
  // Renewals pause during `recreate`, so the lease must not depend on them.
  if (parts.settings().mode === 'on') await confirm();
  const recordId = await side.renewer.recreate(confirm);
  const report = () => side.sessionOf(designated.clusterId)?.failover;
  await parts.guard.until(() => report()?.recordId === recordId, 2 * RESPONSE_MS_MAX);
  const error = report()?.recordId === recordId ? report()?.witnessError : 'it did not respond';
  if (error) throw badRequest(WITNESS_TEXT.noWitnessAt(designated.id, error));
  const commit = () => side.renewer.renewBefore(next, () => store(parts, next));
  await (next.mode === 'on' ? side.proposing(next, () => confirm().then(commit)) : commit());
}

/** Waits, bounded, until each of `secondaries` has responded to a new heartbeat. Resolves with one that has not. */
async function silentAmong(
  { deps, guard }: WitnessParts,
  side: PrimarySide,
  secondaries: readonly Secondary[],
): Promise<Secondary | undefined> {
  const since = deps.env.clock.monotonic();
  const silent = () => secondaries.find(({ clusterId }) => !side.hasAnswered(clusterId, since));
  await guard.until(() => silent() === undefined, RESPONSE_MS_MAX);
  return silent();
}

function store(parts: WitnessParts, autoFailover: FailoverSettings): Promise<void> {
  const { barrier, versionGate } = parts.deps;
  return barrier.transact(async (tx) => {
    if (promisesRenewals(autoFailover) && !autoFailover.paused)
      await versionGate?.().use(tx, ASSUMED_RENEWALS_FEATURE);
    await parts.store.amendIn(tx, 'primary', (row) => ({ ...row, autoFailover }));
  });
}

function describe({ mode, paused, delayMs, maxLossMs, losslessRenewals }: FailoverSettings): string {
  if (mode === 'off') return 'Automatic failover is off.';
  const terms = `mode ${mode}, delay ${goDuration(delayMs)}, max_loss ${goDuration(maxLossMs)}`;
  const renewals = losslessRenewals === false ? ', lossless_renewals false' : '';
  return `Automatic failover ${paused ? 'is paused' : 'was configured'}: ${terms}${renewals}.`;
}
