/** The four DR operations with a crash at a chosen step, and crash failovers whose reports are compared with what really happened. */
import type { Report, Workflow } from '@holdfast/api/failover';
import { STEPS_OF } from '@holdfast/core/replication/operations/workflows/steps';
import type { Head } from '@holdfast/core/storage/ledger/ledger';
import { frameIn } from '../checkers/frames.ts';
import { dataOf, describeReply } from '../world/api.ts';
import type { Machine } from '../world/machine.ts';
import type { Random } from '../world/random.ts';
import type { World } from '../world/world.ts';
import { inSync, modeOf, sendDrCommand, until } from './operator.ts';
import { cut, three, two } from './story.ts';

/** The nth occurrence of a log line or a frame. */
type Moment = { readonly event: string; readonly nth: number };
type Crash = Moment & { readonly victim: 'self' | 'other' | 'both' };

const ATTEMPTS_MAX = 5;

/** The steps that each role change logs. A world in which one of them never comes fails. */
const PLANS = {
  promote: ['stop', 'prepare', 'commit', 'start'],
  demote: ['prepare', 'commit', 'stop', 'start'],
  'update-primary': ['stop', 'commit', 'start'],
} as const;
type PlanName = keyof typeof PLANS;

/** The role changes that an operation goes through on either side, and the frames of its peer requests. */
const PARTS: {
  readonly [verb in Workflow]: { readonly plans: readonly PlanName[]; readonly frames: number };
} = {
  failover: { plans: ['promote'], frames: 0 },
  switchover: { plans: ['demote', 'promote'], frames: 3 },
  failback: { plans: ['demote', 'demote', 'promote'], frames: 7 },
  follow: { plans: ['demote', 'update-primary'], frames: 4 },
};

/** Lists every combination of step and victim. The seeds of the operation's profile cycle through them. */
export function crashesOf(verb: Workflow): readonly Crash[] {
  const { plans, frames } = PARTS[verb];
  const events = [
    ...STEPS_OF[verb].map((step) => `${verb}: ${step}`),
    ...plans.flatMap((plan) => PLANS[plan].map((name) => `${plan}: ${name}`)),
    ...Array<string>(frames).fill('rpc'),
  ];
  const victims = verb === 'failover' ? (['self'] as const) : (['self', 'other', 'both'] as const);
  return events.flatMap((event, at) => {
    const nth = events.slice(0, at + 1).filter((each) => each === event).length;
    return victims.map((victim) => ({ event, nth, victim }));
  });
}

export async function crashDuringOperation(world: World, random: Random, verb: Workflow): Promise<void> {
  const [a, b] = two(world);
  const crashes = crashesOf(verb);
  // The remainder is below the length.
  const crash = crashes[world.scenario.seed % crashes.length] as Crash;
  await world.scheduler.sleep(random.between(1500, 3000));
  if (verb !== 'switchover') await losePrimary(world, random);
  const returns = verb === 'follow' || verb === 'failback';
  if (returns) {
    await retryOperation(world, 'failover', b);
    await bringBack(world);
  }
  // A remaining DR secondary rejoins through update-primary, and a replaced primary through its demotion.
  const follower = crash.event.startsWith('update-primary') ? three(world)[2] : a;
  const [self, other] = returns ? [follower, b] : [b, a];
  const reign = headOf(world, other).epoch;
  const victims = { self: [self], other: [other], both: [self, other] }[crash.victim];
  const struck = crashAt(world, random, crash, victims);
  const report = await retryOperation(world, verb, self, verb === 'failover' ? undefined : other);
  if (!(await until(world, 20_000, struck))) world.violate('sim', `${crash.event} #${crash.nth} never came`);
  if (verb === 'failover' || report === undefined) return;
  const [primary, standby] = verb === 'follow' ? [other, self] : [self, other];
  if (!(await until(world, 30_000, () => modeOf(primary) === 'primary' && inSync(world, primary, standby))))
    world.violate('R16', `${standby.name} does not follow ${primary.name} after the ${verb}`);
  const head = headOf(world, primary);
  const lost = world.history.facts.find(
    (fact) => fact.record.epoch.id === reign.id && !world.history.holds(head, fact),
  );
  if (lost !== undefined) world.violate('R11', `the ${verb} lost record ${lost.index}`);
  if (head.epoch.counter !== reign.counter + (verb === 'follow' ? 0 : 1))
    world.violate('R12', `the ${verb} led from epoch ${reign.counter} to ${head.epoch.counter}`);
  if (verb === 'switchover' && !(report.missing?.exact && report.missing.records === 0))
    world.violate('R13', `the switchover reports: ${report.missing?.summary}`);
}

/** Partitions the sites after the primary has stopped and before its successor serves. Either one then takes over with a failover. */
export async function brokenSwitchover(world: World, random: Random): Promise<void> {
  const [a, b] = two(world);
  const [survivor, lost] = world.scenario.seed % 2 === 0 ? [a, b] : [b, a];
  const moment = random.pick(['demote: stop', 'demote: start']);
  const logged = (_machine: Machine, _level: string, message: string) => {
    if (message === moment) cut(world, a, b, false);
  };
  world.watch([{ watch: () => ({ logged }) }]);
  crashAt(world, random, { event: moment, nth: 1 }, [lost]);
  await world.scheduler.sleep(random.between(1500, 3000));
  world.recordCommand('demote', a).ended = world.now;
  await sendDrCommand(world, 'switchover', b, 'sys/replication/dr/switchover');
  await retryOperation(world, 'failover', survivor);
  cut(world, a, b, true);
  const report = await retryOperation(world, 'follow', lost, survivor);
  if (report?.missing?.records !== 0)
    world.violate('R11', `${lost.name} reports: ${report?.missing?.summary}`);
}

/** R13 compares the stranded set with the lost records, change by change. Here both reports have to name exactly that set. */
export async function crashFailover(world: World, random: Random): Promise<void> {
  const [a, b] = two(world);
  await world.scheduler.sleep(random.between(200, 1500));
  await losePrimary(world, random);
  const first = (await retryOperation(world, 'failover', b))?.missing;
  await bringBack(world);
  const last = headOf(world, a);
  const fork = world.history.fork(last, headOf(world, b));
  const records = last.index - fork;
  const kept = (await retryOperation(world, 'follow', a, b))?.missing;
  const final = (await b.vault?.core.replication.workflows.reports())?.[0]?.missing;
  if (records > 0) world.count('failover with a loss');
  if (first?.exact !== false || (first.records ?? 0) > records)
    world.violate('R13', `${records} records are lost, and the first report says: ${first?.summary}`);
  const truth = String(records === 0 ? [true, 0, null, null] : [true, records, fork + 1, last.index]);
  for (const missing of [kept, final]) {
    const told = String([missing?.exact, missing?.records, missing?.from_index, missing?.to_index]);
    if (told !== truth) world.violate('R13', `the loss is ${truth}, and a report says ${told}`);
  }
}

async function losePrimary(world: World, random: Random): Promise<void> {
  const [a, b] = two(world);
  if (random.chance(0.7)) {
    cut(world, a, b, false);
    await world.scheduler.sleep(random.between(50, 1000));
  }
  a.crash(random.chance(0.5));
  // It may be restarted at any time, and then accepts writes on its own.
  cut(world, a, b, false);
}

export async function bringBack(world: World): Promise<void> {
  const [a, b] = two(world);
  cut(world, a, b, true);
  await a.boot();
  await until(world, 10_000, () => modeOf(a) === 'fenced');
}

/** Repeats the same command until it completes, which is all that an operator is expected to do. */
export async function retryOperation(
  world: World,
  verb: Workflow,
  self: Machine,
  other?: Machine,
): Promise<Report | undefined> {
  let said = '';
  for (let attempt = 1; attempt <= ATTEMPTS_MAX; attempt++) {
    await until(world, 10_000, () => self.serving && other?.serving !== false);
    world.links.delete(self.name);
    if (other !== undefined && verb !== 'follow') world.recordCommand('demote', other).ended = world.now;
    const body = STEPS_OF[verb].includes('join') ? { primary_token: other?.rootTokens[0] } : {};
    const { reply = { kind: 'lost' } } = await sendDrCommand(
      world,
      verb,
      self,
      `sys/replication/dr/${verb}`,
      body,
    );
    // A DR operation responds with a report.
    const report = dataOf(reply) as Report;
    if (report.state === 'done') return report;
    said = describeReply(reply);
    await world.scheduler.sleep(1500);
  }
  world.violate('R9', `${ATTEMPTS_MAX} attempts did not end the ${verb} of ${self.name}: ${said}`);
  return undefined;
}

/**
 * Kills the victims in the step, before or after its commit, and starts them again. The returned function reports whether that
 * has happened.
 */
function crashAt(world: World, random: Random, moment: Moment, victims: readonly Machine[]): () => boolean {
  let seen = 0;
  let over = false;
  const strike = async () => {
    await world.scheduler.sleep(random.pick([0, random.between(0, 2 * world.scenario.commitMs)]));
    world.note('fault', `crash at ${moment.event} #${moment.nth}`);
    for (const victim of victims) victim.crash(random.chance(0.5));
    await Promise.all(
      victims.map((victim) => world.scheduler.sleep(random.between(50, 4000)).then(() => victim.boot())),
    );
    over = true;
  };
  const see = (event: string | undefined) => {
    if (event === moment.event && ++seen === moment.nth) void strike();
  };
  world.watch([
    {
      watch: () => ({
        logged: (_machine, _level, message) => see(message),
        sent: (_from, _to, _connection, frame) => see(frameIn(frame)?.kind),
      }),
    },
  ]);
  return () => over;
}

function headOf(world: World, machine: Machine): Head {
  const standing = world.history.standing(machine.name);
  if (standing === undefined) throw new Error(`${machine.name} has no data`);
  return standing.head;
}
