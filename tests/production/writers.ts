/** A logged-in application that keeps writing through the load balancer, and remembers what was acknowledged. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { Agent } from 'node:https';
import { setTimeout as pause } from 'node:timers/promises';
import type { Answer } from '../../tools/cluster/api.ts';
import { until } from '../../tools/cluster/node.ts';
import type { Deployment } from '../../tools/cluster/production.ts';

const WRITERS = 2;
const READERS = 8;
const REST_MS = 750;
const TIMEOUT_MS = 20_000;

export class Writers {
  readonly token: string;
  readonly #deployment: Deployment;
  readonly #mount: string;
  /** Each secret has its path as its value. */
  readonly #acknowledged: string[] = [];
  #running: readonly Promise<void>[] = [];
  #isStopped = true;
  #lastFailure = '';

  constructor(deployment: Deployment, token: string, mount: string) {
    this.#deployment = deployment;
    this.token = token;
    this.#mount = mount;
  }

  start(): void {
    this.#isStopped = false;
    this.#running = Array.from({ length: WRITERS }, () => this.#write());
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await Promise.all(this.#running);
  }

  /** Waits for a write that starts after this call, and returns its path. */
  async nextWrite(): Promise<string> {
    const path = this.#newPath();
    await until(
      () => `a write is acknowledged; the last failure was ${this.#lastFailure}`,
      async () => (await this.#tryWrite(path)) || pause(REST_MS, false),
    );
    return path;
  }

  /** Repeats the request until a node serves it. */
  read(path: string, token: string = this.token, agent?: Agent): Promise<Answer> {
    return until(`the load balancer serves ${path}`, async () => {
      const options = { token, ...(agent && { agent }) };
      const answer = await this.#deployment.call('GET', path, undefined, options).catch(() => undefined);
      if (answer !== undefined && !isOutage(answer)) return answer;
      agent?.destroy();
      return pause(REST_MS, undefined);
    });
  }

  /** Reads every acknowledged write, and returns their number. */
  async assertNothingLost(): Promise<number> {
    const paths = [...this.#acknowledged];
    const left = paths.values();
    const reader = async () => {
      const agent = new Agent({ ca: readFileSync(this.#deployment.caFile), keepAlive: true });
      for (const path of left) {
        const { status, text, json } = await this.read(path, this.token, agent);
        assert.equal(json.data?.data?.value, path, `${path} was acknowledged: ${status} ${text}`);
      }
      agent.destroy();
    };
    await Promise.all(Array.from({ length: READERS }, reader));
    return paths.length;
  }

  async #write(): Promise<void> {
    while (!this.#isStopped) {
      await this.#tryWrite(this.#newPath());
      await pause(REST_MS);
    }
  }

  async #tryWrite(path: string): Promise<boolean> {
    const { status, text } = await this.#deployment
      .call('POST', path, { data: { value: path } }, { token: this.token, timeoutMs: TIMEOUT_MS })
      .catch((error: unknown) => ({ status: 0, text: String(error) }));
    if (status === 200) this.#acknowledged.push(path);
    else this.#lastFailure = `${status} ${text}`;
    return status === 200;
  }

  #newPath(): string {
    return `${this.#mount}/data/${randomUUID()}`;
  }
}

/** The load balancer needs a few health checks to notice a change of roles. */
function isOutage({ status, text }: Answer): boolean {
  return [307, 502, 503].includes(status) || text.includes('DR secondary mode');
}
