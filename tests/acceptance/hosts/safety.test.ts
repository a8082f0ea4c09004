/** docs/safety.md with two real servers and the command line. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { rejoin, type Site, startPair, startSite } from '../../../tools/cluster/builder.ts';
import { expectExit } from '../../../tools/cluster/cli.ts';
import { until } from '../../../tools/cluster/node.ts';
import { settled } from '../../../tools/cluster/settled.ts';

/** What `operator dr` prints, when it ends with `status`. */
async function dr(site: Site, status: number, ...args: string[]): Promise<string> {
  const result = expectExit(await site.cli(['operator', 'dr', ...args]), status);
  return result.stdout;
}

test('the doctor names the faulty hop, and leaves the token valid for the enable', async (t) => {
  const [a, b] = await Promise.all([startSite(t, 'a', { storage: 'file' }), startSite(t, 'b')]);
  const ca = `ca_cert=@${a.node.tls.caFile}`;
  const wrongHop = async (...args: string[]) =>
    JSON.parse(await dr(b, 2, 'doctor', '-format=json', ...args)).data.wrong_hop;
  assert.deepEqual(await wrongHop(a.node.address, ca), { port: 'api', hop: 'role' });
  const token = await a.activationToken('b');
  assert.deepEqual(await wrongHop(`token=${token}`), { port: 'api', hop: 'certificate' });
  assert.match(
    await dr(b, 2, 'doctor', `token=${token}`, ca, `primary_cluster_addr=${a.node.address}`),
    /Failed at "proxy" .* this is the API port/,
  );
  assert.match(await dr(b, 0, 'doctor', `token=${token}`, ca), /alpn +go[\s\S]*All checks passed/);

  const key = (await b.must('POST', 'sys/replication/dr/secondary/generate-public-key', {})).data;
  const sealed = await a.must('POST', 'sys/replication/dr/primary/secondary-token', { id: 'sealed', ...key });
  assert.match(await dr(b, 0, 'doctor', `token=${sealed.data.token}`), /Replication works without the API/);
  await b.must('POST', 'sys/replication/dr/secondary/enable', { token, ca_file: a.node.tls.caFile });
  await settled(a, b);
  assert.match((await b.cli(['operator', 'dr', 'doctor'])).stderr, /pass a valid DR operation token/);
  assert.match((await b.cli(['operator', 'dr', 'put-back'])).stderr, /Run this on the primary/);
});

test('writes stop without the secondary; writes during a suspension are put back after the failover', async (t) => {
  const { a, b } = await startPair(t, {
    extraConfig: 'fence { ttl = "4s" }\nreplication { durability_timeout = "1m" }',
  });
  await a.command('secrets', 'tune', '-durability=remote:1', 'secret');
  const { auth } = await a.must('POST', 'auth/token/create', { ttl: '1h' });
  assert.equal((await a.put('db', 'old')).headers['x-holdfast-durability'], 'remote:1');

  await b.node.stop('SIGKILL');
  await until('the lease lapses', async () => (await a.drStatus()).write_lease.state === 'lapsed');
  assert.equal((await a.put('db', 'refused')).status, 503);
  assert.match(await dr(a, 0, 'status'), /Write Lease +LAPSED/);
  assert.match(await dr(a, 0, 'safety', '-suspend'), /Suspended +by an operator/);
  for (const path of ['db', 'app'])
    assert.equal((await a.put(path, 'lost')).headers['x-holdfast-durability'], 'local; wanted=remote:1');
  await a.must('POST', 'auth/token/revoke', { token: auth.client_token });
  await a.node.stop('SIGKILL');

  await b.resume();
  await b.promote();
  assert.equal(await b.get('db'), 'old');
  await b.put('db', 'newer');
  assert.match(await dr(b, 0, 'put-back'), /appear once it has rejoined/);
  assert.match(await dr(b, 0, 'grace', '-end'), /No grace period is active/);
  await a.resume();
  await rejoin(a, b, 'a');

  const lookUp = () => b.call('GET', 'auth/token/lookup-self', undefined, { token: auth.client_token });
  await until('the token is revoked again', async () => (await lookUp()).status === 403);
  assert.match(await dr(b, 0, 'put-back'), /kept by a: 1 ready, 1 in conflict/);
  await dr(b, 2, 'put-back', '-yes', '-all');
  assert.deepEqual([await b.get('app'), await b.get('db')], ['lost', 'newer']);
  const [{ cas }] = JSON.parse(await dr(b, 0, 'put-back', '-format=json', '-prefix=secret/data/db')).data
    .writes;
  await dr(b, 0, 'put-back', '-yes', `-cas=${cas}`, 'secret/data/db');
  assert.equal(await b.get('db'), 'lost');
});
