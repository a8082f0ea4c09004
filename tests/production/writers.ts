/** A logged-in application that keeps writing through the load balancer, and remembers what was acknowledged. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import type { Agent } from 'node:https';
import { setTimeout as pause } from 'node:timers/promises';
import { type Answer, keptAlive } from '../../tools/cluster/api.ts';
import { Load } from '../../tools/cluster/load.ts';
import { until } from '../../tools/cluster/node.ts';
import { type Deployment, isServed } from '../../tools/cluster/production.ts';

const WRITERS = 2;
const READERS = 4;
const REST_MS = 1000;
const REST_MS_MAX = 5000;
const REST_FACTOR = 10;
const TIMEOUT_MS = 20_000;

export class Writers {
  readonly token: string;
  /** The statuses of all writes; 0 stands for no response. */
  readonly statuses: Set<number> = new Set();
  readonly #deployment: Deployment;
  readonly #mount: string;
  /** Each secret has its path as its value. */
  readonly #acknowledged: string[] = [];
  #load = new Load();
  #lastFailure = '';

  constructor(deployment: Deployment, token: string, mount: string) {
    this.#deployment = deployment;
    this.token = token;
    this.#mount = mount;
  }

  start(): void {
    const agents = Array.from({ length: WRITERS }, () => keptAlive(this.#deployment.caFile));
    const load = new Load(
      undefined,
      agents.map((agent) => ({ close: () => agent.destroy() })),
    );
    this.#load = load.repeat(async (writer) => {
      const start = performance.now();
      if ((await this.#tryWrite(this.#newPath(), agents[writer])) !== 200) agents[writer]?.destroy();
      // A slow host gets fewer writes.
      await load.rest(Math.min(REST_MS_MAX, REST_MS + REST_FACTOR * (performance.now() - start)));
    }, WRITERS);
  }

  stop(): Promise<void> {
    return this.#load.stop();
  }

  /** Waits for a write that starts after this call, and returns its path. */
  async nextWrite(): Promise<string> {
    const path = this.#newPath();
    await until(
      () => `a write is acknowledged; the last failure was ${this.#lastFailure}`,
      async () => {
        const status = await this.#tryWrite(path);
        assert.notEqual(status, 403, "the application's token was refused");
        return status === 200 || pause(REST_MS, false);
      },
    );
    return path;
  }

  /** Repeats the request until a node serves it. */
  read(path: string, token: string = this.token, agent?: Agent): Promise<Answer> {
    return until(`the load balancer serves ${path}`, async () => {
      const options = { token, ...(agent && { agent }) };
      const answer = await this.#deployment.call('GET', path, undefined, options).catch(() => undefined);
      if (answer !== undefined && isServed(answer)) return answer;
      agent?.destroy();
      return pause(REST_MS, undefined);
    });
  }

  /** Returns the function that forgets the writes from now on, as a restore to this moment does. */
  mark(): () => void {
    const { length } = this.#acknowledged;
    return () => void this.#acknowledged.splice(length);
  }

  /** Reads every acknowledged write, and returns their number. */
  async assertNothingLost(): Promise<number> {
    const paths = [...this.#acknowledged];
    const left = paths.values();
    const reader = async () => {
      const agent = keptAlive(this.#deployment.caFile);
      for (const path of left) {
        const { status, text, json } = await this.read(path, this.token, agent);
        assert.equal(json.data?.data?.value, path, `${path} was acknowledged: ${status} ${text}`);
      }
      agent.destroy();
    };
    await Promise.all(Array.from({ length: READERS }, reader));
    return paths.length;
  }

  /** Returns the status, or 0 without a response. */
  async #tryWrite(path: string, agent?: Agent): Promise<number> {
    const options = { token: this.token, timeoutMs: TIMEOUT_MS, ...(agent && { agent }) };
    const { status, text } = await this.#deployment
      .call('POST', path, { data: { value: path } }, options)
      .catch((error: unknown) => ({ status: 0, text: String(error) }));
    this.statuses.add(status);
    if (status === 200) this.#acknowledged.push(path);
    else this.#lastFailure = `${status} ${text}`;
    return status;
  }

  #newPath(): string {
    return `${this.#mount}/data/${randomUUID()}`;
  }
}
