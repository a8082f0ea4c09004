/** A failover, a recovery and a failback in the Web UI of the generated deployment, with only the on-call token. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { eventually } from '../../../tools/cluster/eventually.ts';
import { startProduction } from '../../../tools/cluster/production.ts';
import { settled } from '../../../tools/cluster/settled.ts';
import { insist } from '../../../tools/cluster/site.ts';
import { violations } from '../../../web/e2e/accessibility.ts';
import { openChromium } from '../../../web/e2e/chromium.ts';
import { logIn } from '../../../web/e2e/pair.ts';
import { Visitor } from '../../../web/e2e/visitor.ts';
import { PATIENT } from '../on-call.ts';
import { untilOutput } from '../waiting.ts';

const DR = 'sys/replication/dr';

async function paste(visitor: Visitor, token: string): Promise<void> {
  await visitor.fill('DR Operation Token', token);
  await visitor.press('Use this token');
}

test('on-call fails over, recovers a mount and fails back in the browser', async (t) => {
  const deployment = await startProduction(t, { description: PATIENT });
  const { onCallToken, sites } = deployment;
  const [frankfurt, dublin] = sites;
  const primary = await frankfurt.active();
  await primary.must('POST', 'sys/mounts/payments', { type: 'kv' });
  await insist(primary, 'payments/db', { password: 'original' });
  await settled(frankfurt, dublin);
  await frankfurt.stop('SIGKILL');
  await eventually(
    () => dublin.operate('GET', `${DR}/failover`),
    ({ data }) => data.possible === 'yes',
  );

  await using browser = await openChromium();
  const active = await dublin.active();
  const standby = dublin.servers.find((server) => server !== active) ?? assert.fail('no standby node');
  const visitor = await Visitor.open(browser, standby.node.address, '/dr/failover');
  await visitor.heading('A token is required');
  await visitor.page.getByRole('banner').getByText('DR secondary').waitFor();
  await visitor.see('This server requires an existing token');
  assert.deepEqual(await violations(visitor), []);
  await paste(visitor, 'hvb.mistyped');
  await visitor.see('This cluster refuses the token.');
  await visitor.press('Use another');
  await paste(visitor, onCallToken);
  await visitor.heading('Fail over to dublin');
  await visitor.press('Promote dublin');
  await visitor.confirm('Promote dublin', 'dublin');
  await visitor.see(/dublin took over from frankfurt/);

  await untilOutput(
    () => deployment.cli(standby, ['operator', 'dr', 'backup', 'run']),
    ({ status }) => status === 0,
  );
  await standby.must('DELETE', 'sys/mounts/payments');
  // A standby node may still report the former role. The link then waits on the page of a DR secondary.
  await visitor.go('/secrets/recover');
  await logIn(visitor, onCallToken);
  await visitor.press('Load the time before payments/ was deleted');
  await visitor.see('Will be created');
  await visitor.press('Recover');
  await visitor.confirm('Recover');
  await visitor.see('Recovered payments/');
  assert.equal((await insist(standby, 'payments/db', undefined, 'GET')).data.password, 'original');
  await visitor.close();

  await frankfurt.resume();
  await eventually(
    () => frankfurt.operate('GET', `${DR}/status`),
    ({ data }) => data.role === 'fenced',
  );
  const back = await Visitor.open(browser, primary.node.address, '/dr/failback');
  await paste(back, onCallToken);
  await back.press('Make frankfurt the primary');
  await back.confirm('Make frankfurt the primary', 'frankfurt');
  await back.see(/frankfurt took over from dublin/);
  assert.deepEqual([...visitor.complaints, ...back.complaints], []);
});
