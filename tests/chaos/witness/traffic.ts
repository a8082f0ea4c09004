/** Open-loop clients that never retry: a request that hangs delays no other. */
import assert from 'node:assert/strict';
import { messageOf } from '@holdfast/api/values';
import type { Answer } from '../../../tools/cluster/api.ts';
import { Load } from '../../../tools/cluster/load.ts';
import { until } from '../../../tools/cluster/node.ts';
import type { Wire } from '../wire.ts';
import type { World } from '../world.ts';
import { isStored, type Request } from './judge.ts';

/** One client's route into the pair. */
export type Entrance = {
  /** Connections, used round-robin. */
  readonly wires: readonly Wire[];
  readonly token: string;
  siteOf(answer: Answer | undefined): string;
};

export const READ_PATH = 'secret/data/constant';
export const APP_POLICY: string = ['secret/*', 'transit/encrypt/*']
  .map((path) => `path "${path}" { capabilities = ["create", "update", "read"] }`)
  .join('\n');
export const ANSWER_MS_MAX = 30_000;
const INTERVAL_MS = 200;
/** No multiple of the number of nodes, so that each node gets every kind. */
const KINDS = ['write', 'key', 'write', 'read', 'write'] as const;

export class Traffic {
  /** In the order of their responses. */
  readonly requests: Request[] = [];
  readonly #name: string;
  readonly #kinds: readonly Request['kind'][];
  readonly #load: Load;
  #sent = 0;

  /** `name` is part of every path. */
  constructor(world: World, name: string, entrances: readonly Entrance[], hasKeys = true) {
    this.#kinds = hasKeys ? KINDS : KINDS.filter((kind) => kind !== 'key');
    this.#name = name;
    this.#load = new Load(
      world,
      entrances.flatMap(({ wires }) => wires),
    );
    for (const entrance of entrances) this.#load.every(INTERVAL_MS, (turn) => this.#send(entrance, turn));
  }

  /** Waits until one of `sites` has served a whole cycle of requests that are sent from now on. */
  async servedBy(...sites: readonly string[]): Promise<void> {
    const views = sites.map((site) => this.#fromNow(site));
    const isServed = (requests: readonly Request[]) =>
      requests.slice(-KINDS.length).filter(({ outcome }) => outcome === 'acknowledged').length ===
      KINDS.length;
    await until(
      () => `${sites.join(' or ')} serves: ${views.map((since) => since().at(-1)?.answer)}`,
      async () => views.some((since) => isServed(since())),
    );
  }

  /** Waits until `site` has acknowledged a key that is requested from now on. */
  async keyCreatedBy(site: string): Promise<void> {
    const since = this.#fromNow(site);
    await until(`${site} creates a key`, async () =>
      since().some((one) => one.kind === 'key' && isStored(one)),
    );
  }

  async refusedBy(site: string): Promise<void> {
    const since = this.#fromNow(site);
    await until(`${site} refuses a request`, async () =>
      since().some(({ outcome }) => outcome === 'refused'),
    );
  }

  /** Ends when every request has its outcome. */
  stop(): Promise<void> {
    return this.#load.stop();
  }

  #fromNow(site: string): () => readonly Request[] {
    const nowMs = performance.now();
    return () => this.requests.filter((request) => request.site === site && request.sentMs > nowMs);
  }

  async #send({ wires, token, siteOf }: Entrance, turn: number): Promise<void> {
    const kind = this.#kinds[turn % this.#kinds.length] ?? 'write';
    const subject = `${this.#name}-${this.#sent++}`;
    const { method, path, body } = {
      write: { method: 'POST', path: `secret/data/${subject}`, body: { data: { value: subject } } },
      // The first encryption creates the key.
      key: { method: 'POST', path: `transit/encrypt/${subject}`, body: { plaintext: btoa(subject) } },
      read: { method: 'GET', path: READ_PATH, body: undefined },
    }[kind];
    const sentMs = performance.now();
    const wire = wires[turn % wires.length] ?? assert.fail('the entrance has no connection');
    const { outcome, answer, error } = await this.#load.ask(wire.call(method, path, token, body));
    const said = answer === undefined ? messageOf(error) : `${answer.status} ${answer.text.trim()}`;
    const failure = outcome === 'acknowledged' ? '' : said;
    const times = { sentMs, answeredMs: performance.now() };
    this.requests.push({
      kind,
      subject,
      site: siteOf(answer),
      ...times,
      outcome,
      answer: answer?.json.data?.ciphertext ?? failure,
    });
  }
}
