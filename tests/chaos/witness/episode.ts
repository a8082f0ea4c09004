/**
 * One run: an armed pair under traffic, a fault, its repair, and the final check. It ends only when the pair has armed again by
 * itself. The status of the servers decides when a step begins, and is never evidence.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { messageOf } from '@holdfast/api/values';
import { assertNoComplaints, Broken } from '../check.ts';
import type { History } from '../history.ts';
import type { World } from '../world.ts';
import { complaintsOf, type Ending, type Evidence, lostOf, type Period } from './judge.ts';
import type { Pair, Settings } from './pair.ts';
import type { RaftSite } from './raft-site.ts';
import { eventsOf, readBack } from './read-back.ts';
import { type Entrance, Traffic } from './traffic.ts';

export type Script = {
  readonly name: string;
  readonly ending: Ending;
  /** The run must lose a write, or it would test neither `max_loss` nor that put-back waits for an operator. */
  readonly strands?: true;
  /** Injects the fault and repairs it. */
  play(episode: Episode): Promise<void>;
};

export type Stage = {
  readonly world: World;
  readonly pair: Pair;
  /** Collects the writes of all runs. */
  readonly history: History;
  /** Opens new connections. */
  entrances(): readonly Entrance[];
};

/** Beyond `delay`: the time in which a wrong promotion would show. */
const PROMOTION_MS = 3000;

export class Episode {
  readonly pair: Pair;
  /** The primary and the DR secondary at the start. */
  readonly a: RaftSite;
  readonly b: RaftSite;
  readonly settings: Settings;
  readonly traffic: Traffic;
  readonly #periods: Period[] = [];

  private constructor(pair: Pair, settings: Settings, traffic: Traffic) {
    this.pair = pair;
    this.a = pair.primary;
    this.b = pair.secondary;
    this.settings = settings;
    this.traffic = traffic;
  }

  /** Throws Broken with the checker's complaints. The pair must have `settings`. */
  static async run(stage: Stage, settings: Settings, script: Script): Promise<Evidence> {
    const { world, pair, history } = stage;
    const traffic = new Traffic(world, `run${++world.tally.cycles}`, stage.entrances());
    const episode = new Episode(pair, settings, traffic);
    try {
      const evidence = await episode.#play(script);
      assertNoComplaints(complaintsOf(evidence));
      const lost = lostOf(evidence).length;
      if (script.strands && lost === 0)
        throw new Broken('the new primary lacked no write before the put-back');
      world.tally.lost += lost;
      for (const event of eventsOf(traffic.requests)) history.add(event);
      return evidence;
    } catch (error) {
      const folder = pair.keepEvidence({ periods: episode.#periods, requests: traffic.requests });
      throw new Broken(`${script.name}: ${messageOf(error)}; see ${folder}`);
    }
  }

  /** No request to A may fail during `work`, nor until the pair is armed again. */
  undisturbed(work: () => Promise<void>): Promise<void> {
    return this.expect([this.a], 'all', () => work().then(() => this.pair.armed()));
  }

  async expect(
    sites: readonly RaftSite[],
    serves: Period['serves'],
    work: () => Promise<unknown>,
  ): Promise<void> {
    const fromMs = performance.now();
    await work();
    for (const { name } of sites) this.#periods.push({ site: name, serves, fromMs, toMs: performance.now() });
  }

  outlastLease(): Promise<void> {
    return sleep(this.settings.ttl * 1000);
  }

  outlastDelay(): Promise<void> {
    return sleep(this.settings.delay * 1000 + PROMOTION_MS);
  }

  takeover(): Promise<void> {
    return this.traffic.servedBy(this.b.name);
  }

  async #play({ play, ending }: Script): Promise<Evidence> {
    const { pair, traffic, a, b, settings } = this;
    await traffic.servedBy(a.name);
    await pair.armed();
    await play(this);
    await pair.armed();
    await traffic.servedBy(pair.primary.name);
    await traffic.stop();
    const { requests } = traffic;
    const expected = {
      a: a.name,
      b: b.name,
      ending,
      maxLossMs: settings.max_loss * 1000,
      periods: this.#periods,
    };
    return { ...expected, requests, ...(await readBack(pair, requests)) };
  }
}
