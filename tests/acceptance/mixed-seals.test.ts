/** A DR pair whose clusters have different key services, and the runbook for a lost one, with real processes. */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import type { Check } from '@holdfast/api/failover';
import { DR, follow, type Site, startSite, staticSeal, transitSeal } from '../../tools/cluster/builder.ts';
import { expectExit } from '../../tools/cluster/cli.ts';
import { until } from '../../tools/cluster/node.ts';
import { settled } from '../../tools/cluster/settled.ts';
import { ROOT } from '../../tools/layers.ts';

/** Restarts the site without submitting a key. */
async function restartUnattended(site: Site): Promise<void> {
  await site.node.stop('SIGKILL');
  await site.node.start();
  await until(`${site.node.name} unseals itself`, async () =>
    [200, 472].includes(await site.statusOf('sys/health')),
  );
}

async function sealChecks(site: Site): Promise<readonly Check[]> {
  const { checks } = await site.read(`${DR}/verdict`);
  return checks.filter(({ name }: Check) => name === 'seal');
}

/** The arguments of each command in the procedure for a lost key service. */
function runbookCommands(): readonly (readonly string[])[] {
  const page = readFileSync(join(ROOT, 'docs/auto-unseal.md'), 'utf8');
  return [...page.matchAll(/^ +holdfast (.+)$/gm)].map(([, line = '']) => line.split(' '));
}

test('a pair with a transit seal and a static seal', async (t) => {
  const ofB = staticSeal();
  const [service, b, fresh] = await Promise.all([
    startSite(t, 'service'),
    startSite(t, 'b', { seal: ofB }),
    startSite(t, 'fresh', { seal: ofB }),
  ]);
  const ofA = await transitSeal(service);
  const a = await startSite(t, 'a', { seal: ofA });
  const snapshot = join(a.node.folder, 'a.snap');
  const backups = join(b.node.folder, 'backups');
  await a.mountSecrets();
  await a.put('app', 'kept');
  await a.command('operator', 'raft', 'snapshot', 'save', snapshot);
  await follow(a, b);

  await t.test('switches over with recovery keys, and both restart unattended', async () => {
    await restartUnattended(b);
    await settled(a, b);
    const token = expectExit(
      await b.cli(['operator', 'dr', 'token'], { stdin: a.keys.join('\n') }),
    ).stdout.trim();
    await b.must('POST', `${DR}/switchover`, { dr_operation_token: token });
    await Promise.all([a, b].map(restartUnattended));
    await settled(b, a);
    assert.equal(await b.get('app'), 'kept');
  });

  await t.test("shows the secondary's lost key service there and on the primary", async () => {
    await service.node.retire();
    const { status, stdout } = await a.cli([
      'operator',
      'dr',
      'doctor',
      `-dr-token=${await a.operationToken()}`,
    ]);
    assert.match(stdout, /warn +The transit seal of this cluster cannot reach its key service/);
    assert.equal(status, 2, 'a node that would stay sealed fails the check of the deployment');
    await until('the primary warns', async () =>
      (await sealChecks(b)).some(
        ({ subject, reason }) => subject !== '' && /stay sealed after a restart/.test(reason),
      ),
    );
  });

  await t.test('moves that secondary to a new key service by the runbook', async () => {
    const [recover = []] = runbookCommands();
    await a.node.stop();
    a.node.reconfigure(ofA, staticSeal());
    await a.node.start();
    assert.equal((await a.call('PUT', 'sys/unseal', { key: a.keys[0] })).status, 400);
    for (const key of a.keys.slice(0, a.threshold)) await a.command(...recover, key);
    await until('its seal passes', async () => (await sealChecks(a)).every(({ state }) => state === 'go'));
    await restartUnattended(a);
    await settled(b, a);
  });

  await t.test('opens a backup on a new server with the same service key', async () => {
    await b.command('operator', 'dr', 'backup', 'configure', `-to=${backups}`, 'main');
    await b.command('operator', 'dr', 'backup', 'run');
    await Promise.all([a.node.retire(), b.node.stop()]);
    const said = await fresh.command(
      'operator',
      'dr',
      'backup',
      'restore',
      '-yes',
      '-force',
      `-from=${backups}`,
    );
    assert.match(said, /The server is unsealed, and keeps its own seal/);
    fresh.rootToken = b.rootToken;
    assert.equal(await fresh.get('app'), 'kept');
  });

  await t.test('opens a snapshot of the lost key service on a new server by the runbook', async (t) => {
    const [recover = [], status = []] = runbookCommands();
    const other = await startSite(t, 'other', { seal: staticSeal() });
    await other.command('operator', 'raft', 'snapshot', 'inspect', snapshot);
    const said = await other.command('operator', 'raft', 'snapshot', 'restore', '-force', snapshot);
    assert.match(said, /The server is sealed: the restore needs \d of the recovery keys.*operator unseal/s);
    for (const key of a.keys.slice(0, a.threshold)) await other.command(...recover, key);
    other.rootToken = a.rootToken;
    await until('it is fully wrapped', async () =>
      /fully_wrapped +true/.test(await other.command(...status)),
    );
    await restartUnattended(other);
    assert.equal(await other.get('app'), 'kept');
  });
});
