/** HAProxy passes TLS through, and names the client with the PROXY protocol. The audit log has that address. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { jsonLines } from '../../../tools/cluster/api.ts';
import { type Site, startSite } from '../../../tools/cluster/builder.ts';
import { until } from '../../../tools/cluster/node.ts';
import { freePort } from '../../../tools/cluster/ports.ts';
import { startHaproxy } from '../../../tools/cluster/production/balancer.ts';

/** HAProxy itself connects from 127.0.0.1. */
const CLIENT = '127.0.0.77';

/** Reads `sys/mounts` as the client through `port`. Returns the status, or undefined if the connection was cut. */
async function ask(site: Site, port: number): Promise<number | undefined> {
  const through = { address: `https://127.0.0.1:${port}`, localAddress: CLIENT };
  return (await site.call('GET', 'sys/mounts', undefined, through).catch(() => undefined))?.status;
}

test('the address of a client behind HAProxy reaches the audit log, by both versions of the protocol', async (t) => {
  const site = await startSite(t, 'a', {
    listenerConfig:
      '  proxy_protocol_behavior = "allow_authorized"\n  proxy_protocol_authorized_addrs = "127.0.0.1"',
  });
  const audit = await site.auditToFile();
  const ports = { 'send-proxy': await freePort(), 'send-proxy-v2': await freePort() };
  const sections = Object.entries(ports).map(
    ([option, port]) => `
listen ${option}
  bind 127.0.0.1:${port}
  option httpchk GET /v1/sys/health
  server a 127.0.0.1:${site.node.apiPort} ${option} check check-send-proxy check-ssl verify none inter 200ms fall 1 rise 1
`,
  );
  const defaults = 'defaults\n  mode tcp\n  timeout connect 1s\n  timeout client 1m\n  timeout server 1m\n';
  await startHaproxy(t, defaults + sections.join(''));
  for (const [option, port] of Object.entries(ports)) {
    await until(`an answer by ${option}`, async () => (await ask(site, port)) === 200);
    const last = jsonLines(readFileSync(audit, 'utf8')).at(-1);
    assert.deepEqual([last.request.path, last.request.remote_address], ['sys/mounts', CLIENT], option);
  }
});
