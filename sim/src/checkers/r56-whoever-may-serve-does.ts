import { statusOf } from '../actors/auto-failover/pair.ts';
import type { World } from '../world/world.ts';
import type { Invariant } from './checker.ts';
import { fitNodes, OutageOracle, StepDownOracle } from './outage-oracle.ts';

export const OUTAGES = { all: 'outage', unserved: 'outage in which nobody was allowed to serve' } as const;

const BEYOND_DELAY_MS = 15_000;
const POLL_MS = 200;
/** A request may come in at a node that does not respond, or be the first to find its audit device broken, which starts a step-down. */
const STATUS_READS_MAX = 12;
const STATUS_RETRY_MS = 1000;
const CAUSE_AND_COMMAND = /\w\W*\. .* run "holdfast /;

/** A story ends an `aftermath` when a client has written. Otherwise this checker does. */
export const R56: Invariant = {
  id: 'R56',
  sentence:
    'Once faults stop changing, a write succeeds within `delay` plus 15 s if a site could serve within the guarantees. Otherwise the status of each intact site names the cause and a command. No failover happens where a step-down is enough.',
  watch(world) {
    if (world.scenario.store === 'raft') void watchOutage(world);
    return {};
  },
};

async function watchOutage(world: World): Promise<void> {
  const { failovers, scheduler } = world;
  while (world.busy && failovers.episode?.kind !== 'outage') await scheduler.sleep(POLL_MS);
  const [primary, secondary] = world.several;
  if (!world.busy || primary === undefined || secondary === undefined) return;
  const oracle = new OutageOracle(world, primary, secondary);
  const stepDowns = new StepDownOracle(world, primary, secondary);
  world.observe({
    committed({ fresh }) {
      oracle.written(fresh);
      const { kind, what } = failovers.episode ?? {};
      if (
        (kind === 'outage' || kind === 'aftermath') &&
        failovers.automaticIn(fresh) &&
        !stepDowns.mayFailOver
      )
        world.violate('R56', `${secondary.name} took over although a step-down was enough after: ${what}`);
    },
  });
  const limitMs = Math.max(...failovers.possible('delayMs')) + BEYOND_DELAY_MS;
  for (; ; await scheduler.sleep(POLL_MS)) {
    const { kind, begun = 0 } = failovers.episode ?? {};
    if (kind !== 'outage' && kind !== 'aftermath') return;
    oracle.sample();
    stepDowns.sample();
    if (kind === 'aftermath' && world.now - begun > limitMs) return judge(world, oracle);
  }
}

async function judge(world: World, oracle: OutageOracle): Promise<void> {
  const { episode } = world.failovers;
  const able = oracle.whoCouldServe();
  if (able !== undefined) return world.violate('R56', `${able.name} could serve after: ${episode?.what}`);
  for (const site of world.several.filter((each) => fitNodes(each).length > 0)) {
    const { active } = site;
    let reason: string | undefined;
    for (let left = STATUS_READS_MAX; left > 0; left--) {
      ({ reason } = await statusOf(site));
      // A new active node knows the cause only when its first call to the witness has timed out.
      if (reason !== undefined && (site.active === active || CAUSE_AND_COMMAND.test(reason))) break;
      await world.scheduler.sleep(STATUS_RETRY_MS);
    }
    if (world.failovers.episode !== episode) return;
    if (!CAUSE_AND_COMMAND.test(reason ?? ''))
      return world.violate('R56', `${site.name} names no command ("${reason}") after: ${episode?.what}`);
  }
  world.failovers.begin('faults', OUTAGES.unserved);
}
