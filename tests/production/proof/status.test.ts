/** On-call resolves a series of faults by doing only what `operator dr status` says. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import { type CliResult, expectExit } from '../../../tools/cluster/cli.ts';
import { eventually } from '../../../tools/cluster/eventually.ts';
import { startProduction } from '../../../tools/cluster/production.ts';
import { insist, type Site } from '../../../tools/cluster/site.ts';
import { violations } from '../../../web/e2e/accessibility.ts';
import { openChromium } from '../../../web/e2e/chromium.ts';
import { expect } from '../../../web/e2e/expect.ts';
import { Visitor } from '../../../web/e2e/visitor.ts';
import { PATIENT, standbyOf } from '../on-call.ts';
import { untilOutput } from '../waiting.ts';

test('the status leads from each fault back to a healthy deployment', async (t) => {
  const deployment = await startProduction(t, { description: PATIENT });
  const [frankfurt, dublin] = deployment.sites;
  /** Waits for the summary, and returns the arguments of its command. */
  const says = async (at: Site | string, expected: RegExp, code = 0, token = deployment.onCallToken) => {
    const summaryOf = ({ stdout, stderr }: CliResult) =>
      /^Health:.*(?:\n.+)*/m.exec(stdout + stderr)?.[0] ?? stderr;
    const result = await untilOutput(
      () => deployment.cli(at, ['operator', 'dr', 'status'], { token }),
      (result) => expected.test(summaryOf(result).replace(/\s+/g, ' ')) && result.status === code,
    );
    return /^ +holdfast (.+)$/m.exec(summaryOf(result))?.[1]?.split(' ') ?? [];
  };
  const paste = async (command: readonly string[], ...flags: readonly string[]) => {
    expectExit(await deployment.cli(deployment.publicAddress, [...command, ...flags]));
  };

  const [fra, dub] = [await standbyOf(frankfurt), await standbyOf(dublin)];
  const healthy = /Health: OK .* primary, 3 of 3 nodes up .* DR secondary, 3 of 3 nodes up/;
  for (const at of [deployment.publicAddress, dub]) await says(at, healthy);
  await says(fra, /Health: UNKNOWN Serving: frankfurt .* the token is missing/, 2, '');
  const { auth } = await insist(fra, 'auth/token/create/on-call', { ttl: '1h' });
  await says(dub, /Problem: Your on-call token expires/, 0, auth.client_token);
  const { accessor } = (await insist(fra, 'auth/token/create', { policies: ['default'] })).auth;
  await insist(fra, 'sys/mounts/apps', { type: 'kv' });

  const survivor = await dublin.active();
  await dublin.stop('SIGKILL', [dub]);
  const nodeDown = new RegExp(`Problem: The node ${dub.node.address} of dublin does not respond`);
  await says(fra, nodeDown);
  await says(dub, nodeDown, 2);

  await dublin.stop(
    'SIGKILL',
    dublin.servers.filter((server) => server !== survivor && server !== dub),
  );
  const noQuorum = /Serving: frankfurt .* dublin: no quorum, 1 of .* Problem: dublin has no Raft quorum/;
  await says(fra, noQuorum);
  await says(survivor, noQuorum, 2);

  await dublin.stop('SIGKILL', [survivor]);
  await says(fra, /Problem: dublin is down .* Do not fail over/);
  await insist(fra, 'apps/lost', { value: 'late' });
  await insist(fra, 'auth/token/revoke-accessor', { accessor });
  await frankfurt.stop('SIGKILL');
  await dublin.resume();
  await says(deployment.publicAddress, /Problem: frankfurt is down.* Ask dublin/, 2);
  const failover = await says(dub, /Health: CRITICAL .* dr failover .*#the-primary-is-down/);

  const browser = await openChromium();
  t.after(() => browser.close());
  const visitor = await Visitor.open(browser, dub.node.address, '/');
  await visitor.fill('DR Operation Token', deployment.onCallToken);
  await visitor.press('Use this token');
  const button = visitor.page
    .getByRole('region', { name: 'Deployment' })
    .getByRole('link', { name: 'Fail over' });
  await expect(button).toHaveAttribute('href', '/ui/dr/failover');
  assert.deepEqual([await violations(visitor), visitor.complaints], [[], []]);
  await visitor.close();

  await paste(failover, '-cluster=dublin');
  await says(dub, /Problem: dublin took over at .* frankfurt is not back/);
  await frankfurt.resume();
  await says(fra, /Serving: dublin .* dr follow /);
  await eventually(
    () => Promise.all(frankfurt.servers.map(({ node }) => node.call('GET', 'sys/health?faults=true'))),
    (answers) => answers.some(({ json }) => json.faults?.includes('not-ready')),
  );
  await paste(await says(dub, /dr follow /));
  await paste(await says(dub, /dr put-back .* -all/), '-yes');
  await says(dub, healthy);
  const later = await Visitor.open(browser, fra.node.address, '/');
  await later.fill('DR Operation Token', deployment.onCallToken);
  await later.press('Use this token');
  await later.see('No problem found from here');
  execFileSync('chmod', ['-R', 'a-w', deployment.backupDirectory]);
  await insist(dub, 'apps/later', { value: 'new' });
  await deployment.cli(dub, ['operator', 'dr', 'backup', 'run']);
  await later.see(/A backup or its restore test is failing on .* \(dublin\)/);
  assert.equal((await insist(dub, 'apps/lost', undefined, 'GET')).data.value, 'late');
});
