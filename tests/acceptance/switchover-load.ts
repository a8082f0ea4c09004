/** Clients that never retry, and the operator who switches over under their load. */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import * as http from 'node:http';
import * as https from 'node:https';
import { json } from 'node:stream/consumers';
import { setTimeout as pause } from 'node:timers/promises';
import type { AnyJson } from '../../tools/cluster/api.ts';
import type { Cleanup, Site } from '../../tools/cluster/builder.ts';
import { DR } from '../../tools/cluster/builder.ts';
import { Load } from '../../tools/cluster/load.ts';
import { until } from '../../tools/cluster/node.ts';

export type Send = (method: string, path: string, body?: unknown) => Promise<AnyJson>;

/** Returns a client with keep-alive connections. It rejects every response except a success. */
export function clientOf(
  t: Cleanup,
  address: string,
  { token, ...options }: https.AgentOptions & { readonly token?: string },
): Send {
  const { Agent, request } = address.startsWith('https:') ? https : http;
  const agent = new Agent({ keepAlive: true, ...options });
  t.after(async () => agent.destroy());
  return async (method, path, body) => {
    const headers = token === undefined ? {} : { 'x-vault-token': token };
    const answer = await new Promise<http.IncomingMessage>((resolve, reject) => {
      request(`${address}/v1/${path}`, { method, agent, headers }, resolve)
        .on('error', reject)
        .end(body === undefined ? undefined : JSON.stringify(body));
    });
    const said = await json(answer).catch(() => undefined);
    assert.ok((answer.statusCode ?? 0) < 300, `${answer.statusCode} ${JSON.stringify(said)}`);
    return said;
  };
}

export function caBundleOf(sites: readonly Site[]): string {
  return sites.map(({ node }) => readFileSync(node.tls.caFile, 'utf8')).join('\n');
}

/** Clients of which no request may fail. */
export class FlawlessClients {
  readonly #load: Load;
  readonly #failures: string[] = [];
  #requests = 0;
  #longestMs = 0;

  constructor(t: Cleanup) {
    this.#load = new Load(t);
  }

  repeat(name: string, pauseMs: number, request: () => Promise<unknown>): void {
    this.#load.repeat(async () => {
      const begun = performance.now();
      await request().catch((error: unknown) =>
        this.#failures.push(`${new Date().toISOString()} ${name}: ${error}`),
      );
      this.#requests += 1;
      this.#longestMs = Math.max(this.#longestMs, performance.now() - begun);
      await this.#load.rest(pauseMs);
    });
  }

  /** Each write must create the next version: one that is lost or runs twice shows as a failure. */
  write(name: string, send: Send, { pauseMs = 100, bytes = 10 } = {}): void {
    let version = 0;
    this.repeat(name, pauseMs, async () => {
      const expected = version + 1;
      version = (await send('POST', `secret/data/${name}`, { data: { v: 'x'.repeat(bytes) } })).data.version;
      assert.equal(version, expected);
    });
  }

  assertNoFailure(context = () => ''): void {
    if (this.#failures.length > 0) assert.fail([...this.#failures, context()].join('\n'));
  }

  /** Stops the clients, throws if any request has failed, and returns a summary. */
  async verify(): Promise<string> {
    await this.#load.stop();
    this.assertNoFailure();
    return `${this.#requests} requests, none failed, the slowest took ${Math.round(this.#longestMs)} ms`;
  }
}

/** Returns a function that runs a workflow on a site, with a batch token created beforehand. */
export async function operatorOf(primary: Site) {
  const policy = `path "${DR}/secondary/*" { capabilities = ["update"] }`;
  await primary.putPolicy('dr', policy);
  const made = await primary.must('POST', 'auth/token/create-orphan', { type: 'batch', policies: ['dr'] });
  return async (site: Site, workflow: 'switchover' | 'failback'): Promise<void> => {
    let said = '';
    // On a busy machine a call between the clusters may time out. The operator then repeats the command.
    await until(
      () => `the ${workflow} is done: ${said}`,
      async () => {
        if (said !== '') console.log(`the ${workflow} is repeated: ${said}`);
        const { json, text } = await site.call(
          'POST',
          `${DR}/${workflow}`,
          {},
          { token: made.auth.client_token },
        );
        said = text;
        return json.data?.state === 'done' || pause(1000, false);
      },
    );
  };
}
