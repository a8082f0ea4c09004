/** HAProxy passes TLS through, and names the client with the PROXY protocol. The audit log has that address. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { request } from 'node:https';
import { join } from 'node:path';
import { test } from 'node:test';
import { until } from '../../../tools/cluster/node.ts';
import { freePort } from '../../../tools/cluster/ports.ts';
import { needPrograms } from '../../../tools/need.ts';
import { type Site, startSite } from '../../acceptance/site.ts';

/** HAProxy itself connects from 127.0.0.1. */
const CLIENT = '127.0.0.77';

/** Reads `sys/mounts` from `localAddress` through `port`; returns the status, undefined when the connection was cut. */
function ask(site: Site, port: number): Promise<number | undefined> {
  return new Promise((resolve) => {
    const asked = request({
      host: '127.0.0.1',
      port,
      path: '/v1/sys/mounts',
      localAddress: CLIENT,
      ca: readFileSync(site.node.tls.caFile),
      headers: { 'X-Vault-Token': site.rootToken },
      agent: false,
    });
    asked.once('response', (response) => {
      response.resume();
      resolve(response.statusCode);
    });
    asked.once('error', () => resolve(undefined));
    asked.end();
  });
}

test('the address of a client behind HAProxy reaches the audit log, by both versions of the protocol', async (t) => {
  needPrograms('haproxy');
  const site = await startSite(t, 'a', {
    listenerConfig:
      '  proxy_protocol_behavior = "allow_authorized"\n  proxy_protocol_authorized_addrs = "127.0.0.1"',
  });
  const audit = join(site.node.folder, 'audit.log');
  await site.must('PUT', 'sys/audit/file', { type: 'file', options: { file_path: audit } });
  const ports = { 'send-proxy': await freePort(), 'send-proxy-v2': await freePort() };
  const sections = Object.entries(ports).map(
    ([option, port]) => `
listen ${option}
  bind 127.0.0.1:${port}
  option httpchk GET /v1/sys/health
  server a 127.0.0.1:${site.node.apiPort} ${option} check check-send-proxy check-ssl verify none inter 200ms fall 1 rise 1
`,
  );
  const file = join(site.node.folder, 'haproxy.cfg');
  writeFileSync(
    file,
    `defaults\n  mode tcp\n  timeout connect 1s\n  timeout client 1m\n  timeout server 1m\n${sections.join('')}`,
  );
  const balancer = spawn('haproxy', ['-db', '-f', file], { stdio: 'ignore' });
  const ended = new Promise((resolve) => balancer.once('exit', resolve));
  t.after(async () => {
    balancer.kill('SIGKILL');
    await ended;
  });
  for (const [option, port] of Object.entries(ports)) {
    await until(`an answer by ${option}`, async () => (await ask(site, port)) === 200);
    const lines = readFileSync(audit, 'utf8').trim().split('\n');
    const last: { request: { path: string; remote_address: string } } = JSON.parse(lines.at(-1) ?? '');
    assert.deepEqual([last.request.path, last.request.remote_address], ['sys/mounts', CLIENT], option);
  }
});
