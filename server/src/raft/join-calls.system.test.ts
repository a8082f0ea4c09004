import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { test } from 'node:test';
import { call, checkTarget } from './join-calls.ts';

const tls = {
  ...{ serverName: '', caCert: '', clientCert: '', clientKey: '' },
  ...{ caCertFile: '', clientCertFile: '', clientKeyFile: '' },
};

test("a join request cannot name the server's files, or a host for its credentials", async () => {
  const check = (query: string) =>
    checkTarget({ kind: 'discovery', query, scheme: 'https', port: 8200, tls });
  for (const [query, name, value] of [
    ['provider=k8s', 'kubeconfig', 'admin.conf'],
    ['provider=gce tag_value=a', 'credentials_file', 'key.json'],
    ['provider=aws tag_key=a tag_value=b', 'endpoint', 'http://127.0.0.1:1'],
  ] as const) {
    await check(query);
    const message = new RegExp(`^${name} is allowed only in "retry_join"`);
    await assert.rejects(check(`${query} ${name}=${value}`), { status: 400, message });
  }
});

test('a node without TLS at an https address is reported as such', async (t) => {
  const server = createServer().listen(0, '127.0.0.1');
  t.after(() => void server.close());
  await once(server, 'listening');
  const address = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
  await assert.rejects(
    call({ address, tls, path: 'sys/health', timeoutMs: 60_000 }, t.signal),
    /server gave HTTP response to HTTPS client: .*auto_join_scheme = "http"/,
  );
});
