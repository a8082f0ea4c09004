/**
 * Clients of the first primary that must lose nothing in a failover: a fleet that renews its tokens, and a writer of a
 * synchronous mount.
 */
import { Load } from '../../../tools/cluster/load.ts';
import { settledAnswer } from '../check.ts';
import type { World } from '../world.ts';
import { type ProductionPair, SYNCHRONOUS_MOUNT } from './production-pair.ts';

/** As 5,000 clients with tokens of one hour. */
const INTERVAL_MS = 500;
/** Durations are whole seconds. */
const ROUNDING_MS = 2000;

export class Fleet {
  readonly #pair: ProductionPair;
  /** By token: until when it must live, on the clock of the requests. */
  readonly #promised = new Map<string, number>();
  readonly #written: string[] = [];
  readonly stop: () => Promise<void>;

  /** `name` is part of every path. */
  constructor(world: World, pair: ProductionPair, name: string) {
    this.#pair = pair;
    const { wires } = pair.directEntrance(pair.primary);
    const load = new Load(world, wires).every(INTERVAL_MS, (turn) => {
      const [wire, sentMs] = [wires[turn % wires.length], performance.now()];
      const token = pair.fleetTokens[turn % pair.fleetTokens.length] ?? '';
      const path = `${SYNCHRONOUS_MOUNT}/${name}-${turn}`;
      const renewal = wire?.call('POST', 'auth/token/renew-self', token, {}).then(({ status, json }) => {
        if (status === 200) this.#promised.set(token, sentMs + 1000 * json.auth.lease_duration);
      });
      const write = wire?.call('POST', path, pair.appToken, { value: path }).then(({ status }) => {
        if (status === 204) this.#written.push(path);
      });
      return Promise.allSettled([renewal, write]);
    });
    this.stop = () => load.stop();
  }

  /** After `stop`, when the pair is armed. */
  async complaints(): Promise<readonly string[]> {
    const wire = this.#pair.connect();
    const complaints = this.#promised.size === 0 ? ['no renewal was acknowledged'] : [];
    try {
      for (const [token, untilMs] of this.#promised) {
        const { json } = await settledAnswer(wire, 'GET', 'auth/token/lookup-self', token);
        const earlyMs = untilMs - performance.now() - 1000 * (json.data?.ttl ?? 0);
        if (earlyMs > ROUNDING_MS)
          complaints.push(`lost renewal: a token ends ${Math.round(earlyMs)} ms early`);
      }
      for (const path of this.#written) {
        const { json } = await settledAnswer(wire, 'GET', path, this.#pair.appToken);
        if (json.data?.value !== path) complaints.push(`lost: synchronous write ${path}`);
      }
    } finally {
      wire.close();
    }
    return complaints;
  }
}
