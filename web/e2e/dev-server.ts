/** A server in dev mode: in memory, initialised and unsealed, with a KV v2 engine at secret/. */

import { type ChildProcess, spawn } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after } from 'node:test';
import type { Browser } from 'playwright';
import { ExitWatch } from '../../tools/cluster/exit-watch.ts';
import { until } from '../../tools/cluster/node.ts';
import { freePort } from '../../tools/cluster/ports.ts';
import { ROOT } from '../../tools/layers.ts';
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
  readonly rootToken: string;
  readonly folder: string;
  readonly #process: ChildProcess;
  readonly #watch: ExitWatch;

  private constructor(port: number, rootToken: string, folder: string, config: string) {
    this.address = `http://127.0.0.1:${port}`;
    this.rootToken = rootToken;
    this.folder = folder;
    const file = join(folder, 'config.hcl');
    writeFileSync(file, config);
    this.#process = spawn(
      join(ROOT, 'bin', 'holdfast'),
      [
        'server',
        '-dev',
        `-dev-root-token-id=${rootToken}`,
        `-dev-listen-address=127.0.0.1:${port}`,
        '-dev-no-store-token',
        ...(config === '' ? [] : [`-config=${file}`]),
      ],
      { stdio: ['ignore', 'ignore', 'pipe'], env: { ...process.env, HOME: folder } },
    );
    let log = '';
    this.#process.stderr?.on('data', (lines) => {
      log += lines;
    });
    this.#watch = new ExitWatch(this.#process, 'the dev server', () => log);
  }

  static async start(config = ''): Promise<DevServer> {
    const folder = mkdtempSync(join(tmpdir(), 'holdfast-web-dev-'));
    const server = new DevServer(await freePort(), 'root-of-the-browser-test', folder, config);
    await until('the dev server answers', async () => {
      const answer = await fetch(`${server.address}/v1/sys/health`).catch(() => undefined);
      return answer?.status === 200;
    });
    return server;
  }

  /** A call with the root token; throws Error unless it is answered with 2xx. Gives the body, if any. */
  async call(method: string, path: string, body?: unknown): Promise<Readonly<Record<string, unknown>>> {
    const answer = await fetch(`${this.address}/v1/${path}`, {
      method,
      headers: { 'x-vault-token': this.rootToken, 'content-type': 'application/json' },
      ...(body !== undefined && { body: JSON.stringify(body) }),
    });
    const text = await answer.text();
    if (!answer.ok) throw new Error(`${method} ${path}: ${answer.status} ${text}`);
    return text === '' ? {} : JSON.parse(text);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const child = this.#process;
    if (child.exitCode === null && child.signalCode === null) {
      const ended = new Promise((resolve) => child.once('exit', resolve));
      this.#watch.kill('SIGKILL');
      await ended;
    }
    rmSync(this.folder, { recursive: true, force: true });
  }
}
