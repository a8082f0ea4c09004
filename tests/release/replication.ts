/** A DR pair (a and b) and a performance secondary (c), through set-up, outages and a failover. It follows `compareCommands`. */

import { readFileSync } from 'node:fs';
import { DR, follow, PERFORMANCE } from '../../tools/cluster/builder.ts';
import { until } from '../../tools/cluster/node.ts';
import { settled } from '../../tools/cluster/settled.ts';
import { Client } from './client.ts';
import type { Comparison } from './comparison.ts';
import { observeResponse } from './observation.ts';
import type { Program } from './program.ts';
import { linesOf } from './requests.ts';
import type { Side, SiteName } from './side.ts';

const FILTER = { mode: 'deny', paths: ['plain/'] };
const DR_VIEWS = [
  'status',
  'readiness',
  'lag',
  'topology',
  'events',
  'safety',
  'serving',
  'grace',
  'revived',
];

export async function compareReplication(comparison: Comparison<Side>, release: Program): Promise<void> {
  const on = (site: SiteName, stage: string) => new Client(comparison, site, stage);
  const synced = (primary: SiteName, secondary: SiteName) =>
    comparison.onBoth(({ sites }) => settled(sites[primary], sites[secondary]));
  const [a, b, c] = [on('a', 'primary'), on('b', 'DR secondary'), on('c', 'performance secondary')];
  const survey = async (client: Client) => {
    for (const [line] of linesOf(release, 'read', 'absent'))
      if (/^GET sys\/(?:replication\/(?!.*doctor)|health|leader|seal-status|mounts$)/.test(line))
        await client.send({ line });
    for (const view of DR_VIEWS) await client.show(`operator dr ${view}`);
    await client.show('status');
    await client.metrics();
  };

  await a.post(`${DR}/primary/enable`);
  await on('a', 'repeat').send({ line: `POST ${DR}/primary/enable` });
  await a.post(
    'auth/token/create-orphan',
    { type: 'batch', policies: 'admin' },
    { operator: 'auth.client_token' },
  );
  await a.post(`${DR}/primary/secondary-token`, { id: 'b' }, { activation: 'wrap_info.token' });
  await a.post('sys/rekey/init', { secret_shares: 1, secret_threshold: 1 }, { nonce: 'nonce' });
  await a.post('sys/rekey/update', { key: '$share', nonce: '$nonce' }, { share: 'keys.0' });
  const enable = { line: `POST ${DR}/secondary/enable`, body: { token: '$activation', ca_file: '$caOfA' } };
  await on('b', 'after a rekey').send(enable);
  await comparison.onBoth(async ({ sites }) => {
    // Release 0.3.0 refuses that token.
    if ((await sites.b.drStatus()).mode === 'disabled') {
      await sites.a.must('POST', `${DR}/primary/revoke-secondary`, { id: 'b' });
      await follow(sites.a, sites.b, 'b');
    }
    sites.b.rootToken = sites.a.rootToken;
  });
  await synced('a', 'b');
  await survey(a);
  await survey(b);
  for (const format of ['table', 'json'])
    await b.mustRun(`operator dr drill -format=${format} -dr-token=$operator -read=secret/data/app`);
  await b.show('operator dr drill list', '-dr-token=$operator');
  await b.send({ line: `POST ${DR}/secondary/promote`, body: { dr_operation_token: 'wrong' }, token: '' });

  await a.post(`${PERFORMANCE}/primary/enable`);
  await a.post(`${PERFORMANCE}/primary/paths-filter/c`, FILTER);
  await a.post(`${PERFORMANCE}/primary/secondary-token`, { id: 'c' }, { activation: 'wrap_info.token' });
  await c.post(`${PERFORMANCE}/secondary/enable`, enable.body);
  await comparison.onBoth(({ sites }) =>
    until('the performance secondary serves', async () => {
      const { json } = await sites.c.tryLogin('auth/userpass/login/ann', { password: 'secret' });
      sites.c.rootToken = json.auth?.client_token ?? '';
      return sites.c.rootToken !== '';
    }),
  );
  await c.post('secret/data/forwarded', { data: { a: 1 } });
  await c.post('auth/userpass/users/warned', { password: 'a\n' });
  await c.send({ line: 'GET plain/app' });
  for (const client of [a, c]) {
    for (const view of ['status', 'readiness', 'topology', 'filter show'])
      await client.show(`operator performance ${view}`);
  }

  await synced('a', 'b');
  await comparison.onBoth(async ({ sites }) => {
    await sites.b.node.stop();
    await until(
      'the primary has noticed',
      async () => (await sites.a.drStatus()).secondaries[0].connection_status !== 'connected',
    );
  });
  const alone = on('a', 'DR secondary down');
  await alone.send({
    line: `POST ${PERFORMANCE}/primary/paths-filter/c`,
    body: { ...FILTER, paths: ['pki/'] },
  });
  await comparison.onBoth(({ sites }) => sites.c.node.stop());
  await Promise.all([
    on('a', 'both secondaries down').run('operator performance filter set -yes -mode=deny new plain/'),
    on('a', 'both secondaries down').send({
      line: `POST ${PERFORMANCE}/primary/paths-filter/c`,
      body: FILTER,
    }),
    comparison.onBoth(({ sites }) => sites.b.node.start()),
  ]);
  await on('b', 'sealed').show('status');
  await on('b', 'sealed').send({ line: 'GET sys/health' });
  await b.mustRun('operator unseal $share');
  await synced('a', 'b');

  await a.post(`${DR}/primary/demote`);
  await b.post(`${DR}/secondary/promote`, { dr_operation_token: '$operator' });
  const promoted = on('b', 'promoted');
  await promoted.post(`${DR}/primary/secondary-token`, { id: 'a' }, { activation: 'wrap_info.token' });
  await a.post(`${DR}/secondary/update-primary`, {
    dr_operation_token: '$operator',
    token: '$activation',
    ca_file: '$caOfB',
  });
  await synced('b', 'a');
  for (const view of ['status', 'report', 'stranded', 'put-back']) await promoted.show(`operator dr ${view}`);
  await on('a', 'demoted').mustRun('operator dr switchover -yes -force -dr-token=$operator');
  await synced('a', 'b');
  await a.show('operator dr report');
  await a.post(`${DR}/primary/revoke-secondary`, { id: 'b' });
  await a.post(`${PERFORMANCE}/primary/disable`);
  await a.post(`${DR}/primary/disable`);
  for (const path of ['snapshot', 'snapshot-force']) {
    await comparison.step(`to before a rekey, POST sys/storage/raft/${path}`, async ({ sites, kept }) => {
      const { status, text } = await sites.a.call(
        'POST',
        `sys/storage/raft/${path}`,
        readFileSync(`${kept.get('folder')}/first.snap`),
      );
      return observeResponse(status, text);
    });
  }
  await a.mustRun('operator seal');
}
