/** Confirmations in an interactive shell on a real pseudo-terminal, which script(1) provides. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { test } from 'node:test';
import { until } from '../../tools/cluster/node.ts';
import { insist } from '../../tools/cluster/site.ts';
import { ROOT } from '../../tools/layers.ts';
import { startSite } from './site.ts';

const RESTORE = 'holdfast operator raft snapshot restore before.snap';

test('a typed restore asks for the cluster name, and a script on the same terminal does not', async (t) => {
  const site = await startSite(t, 'frankfurt');
  const shell = spawn('script', ['-qc', 'bash --norc -i', '/dev/null'], {
    cwd: site.node.folder,
    env: {
      PATH: `${join(ROOT, 'bin')}:${process.env['PATH']}`,
      HOME: site.node.folder,
      HISTFILE: '',
      PS1: 'exit=$? ',
      TERM: 'dumb',
      VAULT_ADDR: site.node.address,
      VAULT_CACERT: site.node.tls.caFile,
      VAULT_TOKEN: site.rootToken,
    },
  });
  t.after(() => shell.kill('SIGKILL'));
  let screen = '';
  shell.stdout.on('data', (chunk) => {
    screen += chunk;
  });
  const prompt = () => until('a prompt', async () => /exit=\d+ |to continue: /.test(screen));
  const type = async (line: string, expected: RegExp) => {
    screen = '';
    shell.stdin.write(`${line}\n`);
    await prompt();
    assert.match(screen, expected);
  };
  const mount = () => insist(site, 'sys/mounts/later', { type: 'kv' });
  const hasMount = async () => 'later/' in (await insist(site, 'sys/mounts', undefined, 'GET')).data;

  await prompt();
  await type('holdfast operator raft snapshot save before.snap', /exit=0/);
  await mount();
  await type(RESTORE, /Type "frankfurt" to continue/);
  assert.doesNotMatch(screen, /CONTINUES/);
  await type('yes', /Nothing has changed.*exit=1/s);
  assert.equal(await hasMount(), true);

  await type(RESTORE, /Type "frankfurt" to continue/);
  await type('frankfurt', /exit=0/);
  assert.equal(await hasMount(), false);

  await mount();
  await type(`echo '${RESTORE}' > restore.sh; sh restore.sh`, /exit=0/);
  assert.equal(await hasMount(), false);
});
