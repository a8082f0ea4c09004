/** Fills the share of a tenant whose directory never answers, through a standby node if there is one. Other clients go on. */
import assert from 'node:assert/strict';
import { createServer, type Socket } from 'node:net';
import { CALLS_MAX } from '@holdfast/core/base/limits';
import { until } from '../../../tools/cluster/node.ts';
import { listenLocally } from '../../../tools/cluster/ports.ts';
import type { Step } from '../step.ts';

/** More TLS handshakes at once could starve a node of its leader lease. */
const BATCH = 32;
const WAIT_MS_MAX = 120_000;

export const hungTenant: Step = {
  name: 'hung-tenant',
  explains: () => [/auth\/ldap\/login\/waiting/],
  async run({ primary, clients }, random) {
    const active = await primary.active();
    const server = primary.servers.find((one) => one !== active) ?? active;
    const held: Socket[] = [];
    const directory = createServer((socket) => held.push(socket.on('error', () => undefined)));
    const port = await listenLocally(directory);
    const tenant = clients.newName('hung');
    const logins: Promise<unknown>[] = [];
    const statuses: number[] = [];
    const logIn = async () => {
      const path = `${tenant}/auth/ldap/login/waiting`;
      const answer = await server
        .call('POST', path, { password: 'p' }, { timeoutMs: WAIT_MS_MAX })
        .catch(() => undefined);
      statuses.push(answer?.status ?? 0);
    };
    try {
      const url = `ldap://127.0.0.1:${port}`;
      await server.must('POST', `sys/namespaces/${tenant}`, {});
      await server.must('POST', `${tenant}/sys/auth/ldap`, { type: 'ldap' });
      await server.must('POST', `${tenant}/auth/ldap/config`, {
        url,
        userdn: 'dc=example',
        connection_timeout: 90,
      });
      while (!statuses.includes(429)) {
        assert.ok(logins.length < CALLS_MAX, `no login was refused with 429: ${[...new Set(statuses)]}`);
        logins.push(...Array.from({ length: BATCH }, logIn));
        await until(
          'each login waits or is answered',
          async () => held.length + statuses.length >= logins.length,
          WAIT_MS_MAX,
        );
      }
      for (const one of primary.servers) {
        await one.must('GET', 'sys/health?standbyok=true&perfstandbyok=true');
        await one.must('GET', `secret/data/${clients.constantSecret(random)}`);
      }
      await server.must('POST', `${tenant}/auth/ldap/config`, { userdn: 'dc=repaired' });
      assert.ok(
        statuses.length < logins.length / 2,
        'the others were served only after the logins had ended',
      );
    } finally {
      directory.close();
      for (const socket of held) socket.destroy();
    }
    await Promise.all(logins);
    await server.must('DELETE', `sys/namespaces/${tenant}`);
  },
};
