import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import * as openpgp from 'openpgp';
import { LAYOUT } from '../../../server/src/deploy/layout.ts';
import { until } from '../../../tools/cluster/node.ts';
import { Deployment } from '../../../tools/cluster/production.ts';
import { PATIENT } from '../on-call.ts';

test('deploy up continues after kill -9, waits for a shared backup directory, and its PGP-encrypted share unseals the secondary', async (t) => {
  const deployment = await Deployment.create(t, {
    seal: 'shamir',
    description: `key_shares = 1\n${PATIENT}`,
  });
  const { folder, sites, program } = deployment;
  const { node } = sites[1].servers[2] ?? assert.fail();
  const { launch } = node;
  const ownDisk = ['unshare', '--mount', 'sh', '-ec', 'mount -n -t tmpfs none "$0"; exec "$@"'];
  node.launch = { ...launch, prefix: [...ownDisk, deployment.backupDirectory, ...(launch.prefix ?? [])] };
  await Promise.all(sites.map((site) => deployment.start(site)));
  const holder = await openpgp.generateKey({ userIDs: [{ name: 'holder' }], format: 'object' });
  writeFileSync(join(folder, 'holder.asc'), holder.publicKey.armor());

  /** Resolves when the run has printed `line`. */
  async function upTo(line: string, ...flags: readonly string[]) {
    const args = ['operator', 'deploy', 'up', ...flags, 'deployment.hcl'];
    const run = spawn(program, args, { cwd: folder, env: { PATH: process.env['PATH'], HOME: folder } });
    t.after(() => run.kill('SIGKILL'));
    const printed = Promise.withResolvers<void>();
    let output = '';
    for (const stream of [run.stdout, run.stderr]) {
      stream.on('data', (chunk) => {
        output += chunk;
        if (output.includes(line)) printed.resolve();
      });
    }
    const ended = once(run, 'close').then(() => output);
    await Promise.race([printed.promise, ended]);
    assert.ok(output.includes(line), output);
    return { run, ended };
  }
  async function restartWithSharedDisk(): Promise<void> {
    await node.stop();
    node.launch = launch;
    await node.start();
  }

  for (const line of ['done  Initialize dublin', 'done  Make dublin its DR secondary']) {
    const { run, ended } = await upTo(line, '-pgp-keys=holder.asc');
    run.kill('SIGKILL');
    await ended;
  }
  const { ended } = await upTo(`${node.address} does not find the files`);
  // The node returns sealed, after the step that unseals its site.
  await restartWithSharedDisk();
  assert.match(await ended, /Initialize frankfurt \(done earlier\).*Success!/s);

  const binaryMessage = Buffer.from(readFileSync(join(folder, LAYOUT.keyShare(1)), 'utf8'), 'base64');
  const message = await openpgp.readMessage({ binaryMessage });
  const { data: key } = await openpgp.decrypt({ message, decryptionKeys: holder.privateKey });
  await restartWithSharedDisk();
  await until(
    'the share unseals the node',
    async () => (await node.call('POST', 'sys/unseal', { key })).json.sealed === false,
  );
});
