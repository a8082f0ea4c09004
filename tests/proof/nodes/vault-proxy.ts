/** HashiCorp's Vault Proxy with a cache of static secrets, set up as docs/events.md says. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { AnyJson } from '../../../tools/cluster/api.ts';
import type { Cleanup } from '../../../tools/cluster/builder.ts';
import { Daemon } from '../../../tools/cluster/daemon.ts';
import { until } from '../../../tools/cluster/node.ts';
import { freePort } from '../../../tools/cluster/ports.ts';
import { Workspace } from '../../../tools/cluster/workspace.ts';
import { ROOT } from '../../../tools/layers.ts';
import { needVault } from '../../../tools/need.ts';

/** The proxy waits 10 s before each reconnect. After 5 minutes it would check its cache without any event. */
const STALE_MS_MAX = 45_000;

export type VaultProxy = {
  /** Waits until it serves the field `value` from its cache, or 404 for undefined. */
  serves(path: string, value: string | undefined): Promise<void>;
  /** How often it has subscribed, and then read its cached secrets again. */
  subscriptions(): number;
  signal(signal: NodeJS.Signals): void;
};

/** The HCL example of docs/events.md that contains `text`. */
export function documented(text: string): string {
  const blocks = readFileSync(join(ROOT, 'docs/events.md'), 'utf8').match(/(?<=```hcl\n)[^`]+/g);
  return blocks?.find((block) => block.includes(text)) ?? assert.fail(`no example has ${text}`);
}

export async function startProxy(
  t: Cleanup,
  server: string,
  caFile: string,
  token: string,
): Promise<VaultProxy> {
  const workspace = new Workspace(t, 'proxy');
  const { folder } = workspace;
  const address = `127.0.0.1:${await freePort()}`;
  workspace.write('token', token);
  const config = documented('cache_static_secrets')
    .replace(/^vault .*/, `vault {\n  address = "${server}"\n  ca_cert = "${caFile}"\n}`)
    .replace('/run/app', folder)
    .replace('127.0.0.1:8100', address);
  assert.ok(config.includes(server) && !config.includes('example.com'), config);
  workspace.write('proxy.hcl', `${config}log_level = "debug"\nlog_file = "${folder}/proxy.log"\n`);
  const daemon = new Daemon(workspace, [needVault(), 'proxy', `-config=${folder}/proxy.hcl`]);
  const logged = (pattern: RegExp) => readFileSync(`${folder}/proxy.log`, 'utf8').match(pattern) ?? [];
  const subscriptions = () => logged(/finished pre-event stream update/g).length;
  await daemon.start(async () => subscriptions() > 0 && (await fetch(`http://${address}/v1/sys/leader`)).ok);
  return {
    subscriptions,
    signal: (signal) => daemon.signal(signal),
    async serves(path, value) {
      const expected = value === undefined ? '404' : `HIT ${value}`;
      let last = '';
      await until(
        () => `${path} from ${server} is ${last}, not ${expected}\n${logged(/\[ERROR\].*/g).join('\n')}`,
        async () => {
          const response = await fetch(`http://${address}/v1/${path}`);
          const { data }: AnyJson = await response.json();
          last = response.ok
            ? `${response.headers.get('x-cache')} ${(data.data ?? data).value}`
            : `${response.status}`;
          return last === expected;
        },
        STALE_MS_MAX,
      );
    },
  };
}
