/** The clients of one run on the production deployment, and the check of what they saw. */
import { assertNoComplaints } from '../check.ts';
import type { History } from '../history.ts';
import { complaintsOf, type Ending, lostOf, type Request } from '../witness/judge.ts';
import { eventsOf, readBack } from '../witness/read-back.ts';
import { Traffic } from '../witness/traffic.ts';
import type { World } from '../world.ts';
import { Fleet } from './fleet.ts';
import { type ProductionPair, SETTINGS } from './production-pair.ts';

export type Stage = { readonly world: World; readonly pair: ProductionPair; readonly history: History };

export class Clients {
  /** The traffic through HAProxy. */
  readonly balanced: Traffic;
  /** The primary and the DR secondary at the start. */
  readonly a: string;
  readonly b: string;
  readonly #direct: Traffic;
  readonly #fleet: Fleet;
  readonly #stage: Stage;

  constructor(stage: Stage, hasKeys: boolean) {
    const { world, pair } = stage;
    const run = ++world.tally.cycles;
    this.#stage = stage;
    [this.a, this.b] = [pair.primary.name, pair.secondary.name];
    this.balanced = new Traffic(world, `balanced${run}`, [pair.balancedEntrance()], hasKeys);
    this.#fleet = new Fleet(world, pair, `run${run}`);
    this.#direct = new Traffic(
      world,
      `direct${run}`,
      [pair.primary, pair.secondary].map((site) => pair.directEntrance(site)),
      hasKeys,
    );
  }

  get requests(): readonly Request[] {
    return [...this.balanced.requests, ...this.#direct.requests];
  }

  async stop(): Promise<void> {
    await Promise.all([this.balanced.stop(), this.#direct.stop(), this.#fleet.stop()]);
  }

  /** Call it when the pair is armed. Throws Broken with the checker's complaints. */
  async finish(ending: Ending): Promise<void> {
    const { world, pair, history } = this.#stage;
    await this.balanced.servedBy(pair.primary.name);
    await this.stop();
    const { a, b, requests } = this;
    const found = await readBack(pair, requests);
    const evidence = { a, b, ending, maxLossMs: SETTINGS.max_loss * 1000, periods: [], requests, ...found };
    assertNoComplaints([...complaintsOf(evidence), ...(await this.#fleet.complaints())]);
    world.tally.lost += lostOf(evidence).length;
    for (const event of eventsOf(requests)) history.add(event);
    pair.rotateAuditLogs();
  }
}
