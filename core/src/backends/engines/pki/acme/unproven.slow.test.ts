/** The bound on what ACME clients store before a validation, at its full size. */
import assert from 'node:assert/strict';
import { createHmac } from 'node:crypto';
import { test } from 'node:test';
import { acmeWorld, BASE, jws, kindOf } from '../../../../testing/backends/acme.ts';
import { HOUR_MS } from '../../../../testing/backends/pki.ts';

test('a flood without a validation is bounded, spares proven accounts and other addresses, and makes room after a day', async () => {
  const { client, clock, node, list, write } = await acmeWorld();
  const [validated, bound, idle] = [client(), client(), client('acme/', '192.0.2.2')];
  await validated.post(await validated.publish(await validated.order('a.example.com')), {});
  const { id: kid, key } = await write('acme/new-eab');
  await bound.post('new-account', {
    externalAccountBinding: jws({ alg: 'HS256', kid, url: `${BASE}acme/new-account` }, bound.jwk, (message) =>
      createHmac('sha256', Buffer.from(key, 'base64url')).update(message).digest(),
    ),
  });
  await idle.post('new-account', {});
  const identifiers = Array.from({ length: 100 }, (_, at) => ({ type: 'ip', value: `198.51.100.${at}` }));
  const accepted = async (sender: typeof idle, orders: number) => {
    const urls: string[] = [];
    for (let i = 0; i < orders; i++) {
      const answer = await sender.post('new-order', { identifiers });
      const { location = '', 'retry-after': wait } = node.headers();
      if (answer.status === 'pending') urls.push(location);
      else assert.deepEqual([answer.status, kindOf(answer), wait], [429, 'rateLimited', '60']);
    }
    return urls;
  };
  const flooder = client();
  await flooder.post('new-account', {});
  const stored = await accepted(flooder, 1400);
  assert.ok(stored.length > 1000 && stored.length <= 256 * 5, `${stored.length} orders`);
  const elsewhere = client('acme/', '192.0.2.3');
  await elsewhere.post('new-account', {});
  for (const sender of [validated, bound, elsewhere]) assert.equal((await accepted(sender, 20)).length, 20);

  await clock.advance(25 * HOUR_MS);
  assert.equal((await accepted(flooder, 100)).length, 100);
  assert.equal((await list('acme/mgmt/account/keyid')).length, 5);
  const statuses = [];
  for (const url of stored.slice(0, 100)) statuses.push((await flooder.post(url)).status);
  assert.deepEqual(new Set(statuses), new Set([404, 'invalid']));
});
