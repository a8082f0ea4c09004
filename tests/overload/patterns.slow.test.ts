/** Runs each expensive pattern in memory. Without its bound, one would exhaust the heap or outlast the test's timeout. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Charge, Charges } from '@holdfast/core/base/charge';
import { testRequest } from '@holdfast/core/model/logical/testing/request';
import { type Answer, Sites } from '@holdfast/core/testing/sites';
import { PATTERNS } from './patterns.ts';

const NODE_BYTES = 1024 * 1024 * 1024;
const ADMINISTRATOR = 'path "*" { capabilities = ["create", "read", "update", "delete", "list", "sudo"] }';

for (const { name, status = 413, setup } of PATTERNS) {
  test(`${name}: ${status}`, async () => {
    const sites = new Sites();
    const site = await sites.add('a');
    await site.write('sys/namespaces/tenant', {});
    await site.write('tenant/sys/policies/acl/admin', { policy: ADMINISTRATOR });
    const admin = await site.write('tenant/auth/token/create', { policies: ['admin'] });
    let last: Answer | undefined;
    const send = async (method: string, url: string, body = {}, token = admin.text('auth.client_token')) => {
      const charge = new Charge(new Charges(sites.env.clock, NODE_BYTES), '127.0.0.1');
      charge.hold();
      const [path, search] = url.split('?');
      last = await site.handle(
        testRequest({
          operation: method === 'GET' ? 'read' : 'update',
          path: `tenant/${path}`,
          query: Object.fromEntries([...new URLSearchParams(search)].map(([key, value]) => [key, [value]])),
          body: JSON.parse(JSON.stringify(body)),
          token: token || undefined,
          charge,
        }),
      );
      return last;
    };
    const refused = new Error('the setup was refused');
    try {
      const { method, path, body, token } = await setup(async (method, path, body) => {
        const answer = await send(method, path, body ?? {});
        if (answer.status >= 400) throw refused;
        return answer.json;
      });
      await send(method, path, body ?? {}, token);
    } catch (failure) {
      if (failure !== refused) throw failure;
    }
    assert.equal(last?.status, status, String(last?.at('errors.0')).slice(0, 200));
  });
}
