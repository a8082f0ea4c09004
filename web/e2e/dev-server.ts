/** A server in dev mode: in memory, initialised and unsealed, with a KV v2 engine at secret/. */

import { after } from 'node:test';
import type { Browser } from 'playwright';
import { ServerProcess, serverHome } from '../../server/src/testing/server-process.ts';
import { type AnyJson, callPlain } from '../../tools/cluster/api.ts';
import { until } from '../../tools/cluster/node.ts';
import { freePort } from '../../tools/cluster/ports.ts';
import { openChromium } from './chromium.ts';

/** A dev server and a browser for all tests of a file. Both end after its last test. */
export async function startDevSuite(config = ''): Promise<{ server: DevServer; browser: Browser }> {
  const browser = await openChromium();
  const server = await DevServer.start(config);
  after(async () => {
    await browser.close();
    await server[Symbol.asyncDispose]();
  });
  return { server, browser };
}

export class DevServer implements AsyncDisposable {
  readonly address: string;
  readonly rootToken = 'root-of-the-browser-test';
  readonly #home = serverHome();
  readonly folder: string = this.#home.path;
  readonly #process: ServerProcess;

  private constructor(port: number, config: string) {
    this.address = `http://127.0.0.1:${port}`;
    const flags = [
      ...['-dev', `-dev-root-token-id=${this.rootToken}`, '-dev-no-store-token'],
      `-dev-listen-address=127.0.0.1:${port}`,
      ...(config === '' ? [] : [`-config=${this.#home.write('config.hcl', config)}`]),
    ];
    this.#process = new ServerProcess(this.folder, flags, { ...process.env, HOME: this.folder });
  }

  static async start(config = ''): Promise<DevServer> {
    const server = new DevServer(await freePort(), config);
    await server.#process.says(/server started/);
    await until('the dev server answers', () =>
      callPlain(server.address, 'sys/health').catch(() => undefined),
    );
    return server;
  }

  /** A call with the root token. Returns the body, and rejects unless the status is 2xx. */
  call(method: string, path: string, body?: unknown): Promise<AnyJson> {
    return callPlain(this.address, path, this.rootToken, method, body);
  }

  async read(path: string): Promise<AnyJson> {
    return (await this.call('GET', path)).data;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#process[Symbol.asyncDispose]();
    this.#home[Symbol.dispose]();
  }
}
