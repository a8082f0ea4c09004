/** One compound outage: its faults, the wait for service or for an explanation, the repair, and the final check. */
import { setTimeout as sleep } from 'node:timers/promises';
import { messageOf } from '@holdfast/api/values';
import { isStored } from '../witness/judge.ts';
import { Clients, type Stage } from './clients.ts';
import { Injector } from './injector.ts';
import type { LateExits } from './late-exits.ts';
import { type Expectation, expectationOf, explanationIn, mayFailOver } from './oracle.ts';
import type { Plan } from './plan.ts';
import { SETTINGS } from './production-pair.ts';

export type Finding = {
  /** Undefined if the outage ended in an error. */
  readonly expected: Expectation['kind'] | undefined;
  readonly isServed: boolean;
  readonly held: boolean;
  readonly text: string;
};

/** Until then a write may succeed on a lease from before the last fault, which shows nothing. */
const SETTLE_MS = SETTINGS.delay * 1000;
const BOUND_MS = SETTLE_MS + 15_000;
/** By then a wrong promotion would show. */
const PROMOTION_MS = SETTLE_MS + 5000;
/** Waits beyond the bound, to tell a late recovery from none. */
const PATIENCE_MS = 2 * BOUND_MS;
const POLL_MS = 500;

/** Throws only if the pair does not recover. After any finding the deployment can go on. */
export async function runOutage(stage: Stage, plan: Plan, lateExits: LateExits): Promise<Finding> {
  const { world, pair } = stage;
  const injector = await Injector.of(pair, lateExits);
  const clients = new Clients(stage, plan.hasKeys);
  const withEvidence = (text: string) =>
    `${text}; see ${pair.keepEvidence({ nodes: injector.addresses, faults: injector.faults, requests: clients.requests })}`;
  try {
    await clients.balanced.servedBy(clients.a);
    await pair.arm();
    for (const fault of plan.faults) {
      await sleep(fault.afterMs);
      await injector.inject(fault);
    }
    const finding = await observe(stage, plan, injector, clients);
    world.say(`  ${finding.held ? finding.text : withEvidence(`FAILED: ${finding.text}`)}`);
    await injector.repair(world);
    await clients.finish(mayFailOver(plan.faults) ? 'either' : 'no failover');
    return finding;
  } catch (error) {
    const text = messageOf(error);
    world.say(`  ${withEvidence(`FAILED: ${text}`)}`);
    await clients.stop();
    await injector.repair(world);
    return { expected: undefined, isServed: false, held: false, text };
  }
}

async function observe(
  { pair }: Stage,
  { hasKeys }: Plan,
  injector: Injector,
  clients: Clients,
): Promise<Finding> {
  const startMs = performance.now();
  for (await sleep(SETTLE_MS); ; await sleep(POLL_MS)) {
    const waitedMs = performance.now() - startMs;
    const write = clients.balanced.requests.find((one) => isStored(one) && one.sentMs >= startMs + SETTLE_MS);
    const expectation = expectationOf({
      faults: injector.faults,
      hasKeys,
      maxLossMs: SETTINGS.max_loss * 1000,
      requestsToA: clients.requests.filter(({ site }) => site === clients.a),
      isClaimed: await injector.isClaimed(),
    });
    const expected = expectation.kind;
    const finding = (held: boolean, text: string) => ({
      expected,
      isServed: write !== undefined,
      held,
      text: `expected ${expected}: ${text}`,
    });
    if (write !== undefined) {
      const tookMs = write.answeredMs - startMs;
      const text = `${write.site === clients.a ? 'A' : 'B'} serves at ${(tookMs / 1000).toFixed(1)} s`;
      return finding(expected !== 'nobody' && tookMs <= BOUND_MS, text);
    }
    if (waitedMs < { service: PATIENCE_MS, undecided: BOUND_MS, nobody: PROMOTION_MS }[expected]) continue;
    const messages = await pair.messages();
    if (expectation.kind === 'service') return finding(false, `nobody serves: ${JSON.stringify(messages)}`);
    const explanation = messages ? explanationIn(messages, expectation.cause) : 'no node responds';
    if (explanation !== undefined) return finding(true, `${expectation.cause} (${explanation})`);
    if (waitedMs >= BOUND_MS)
      return finding(
        false,
        `${expectation.cause}, and no status says so with a command: ${JSON.stringify(messages)}`,
      );
  }
}
