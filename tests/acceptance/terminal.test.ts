/** Confirmations on a real pseudo-terminal, which script(1) provides. */
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { startSite } from '../../tools/cluster/builder.ts';
import { until } from '../../tools/cluster/node.ts';
import { insist } from '../../tools/cluster/site.ts';
import { ROOT } from '../../tools/layers.ts';

const RESTORE = 'holdfast operator raft snapshot restore before.snap';
const SHELL = 'bash --norc -i';

async function withSnapshot(t: TestContext) {
  const site = await startSite(t, 'frankfurt');
  const env = {
    PATH: `${join(ROOT, 'bin')}:${process.env['PATH']}`,
    HOME: site.node.folder,
    HISTFILE: '',
    PS1: 'exit=$? ',
    TERM: 'dumb',
    VAULT_ADDR: site.node.address,
    VAULT_CACERT: site.node.tls.caFile,
    VAULT_TOKEN: site.rootToken,
  };
  const options = { cwd: site.node.folder, env };
  execFileSync('holdfast', ['operator', 'raft', 'snapshot', 'save', 'before.snap'], options);
  const mount = () => insist(site, 'sys/mounts/later', { type: 'kv' });
  await mount();
  return {
    /** Whether the snapshot was restored since the last call. */
    async wasRestored() {
      if ('later/' in (await insist(site, 'sys/mounts', undefined, 'GET')).data) return false;
      await mount();
      return true;
    },
    /** Starts `command`. The result sends input, and returns the output up to a match of `end`. */
    open(command: string) {
      const child = spawn('script', ['-qc', command, '/dev/null'], options);
      t.after(() => child.kill('SIGKILL'));
      let screen = '';
      child.stdout.on('data', (chunk) => {
        screen += chunk;
      });
      return async (input: string, end: RegExp) => {
        screen = '';
        child.stdin.write(input);
        await until(`${end} after ${JSON.stringify(input)}`, async () => end.test(screen));
        return screen;
      };
    },
  };
}

const QUESTION = /Type "frankfurt" to continue/;
const DECLINED = /Nothing has changed.*exit=1/s;

test('a restore at a terminal continues only with the right answer or -yes, however it is started', async (t) => {
  const { open, wasRestored } = await withSnapshot(t);
  const type = open(SHELL);
  await type('', /exit=0/);
  await type(`set -o pipefail; echo '${RESTORE}' > restore.sh\n`, /exit=0/);
  for (const [command, reply, end] of [
    [RESTORE, 'yes\n', DECLINED],
    [RESTORE, '\x04', DECLINED],
    [RESTORE, '\x03', /user canceled.*exit=1/s],
    [`${RESTORE} 2>&1 | tee log`, '\n', DECLINED],
    ['CI=true sh restore.sh', '\n', DECLINED],
  ] as const) {
    await type(`${command}\n`, QUESTION);
    await type(reply, end);
    assert.equal(await wasRestored(), false, command);
  }
  await type(`${RESTORE} < /dev/null\n`, DECLINED);
  await type('echo t | holdfast write sys/replication/dr/secondary/enable token=-\n', DECLINED);
  assert.equal(await wasRestored(), false);

  await type('sh restore.sh\n', QUESTION);
  await type('frankfurt\necho next=$?\n', /next=0/);
  assert.equal(await wasRestored(), true);

  for (const command of [RESTORE.replace('restore', 'restore -yes'), RESTORE.replace('holdfast', 'vault')]) {
    assert.doesNotMatch(await type(`${command}; echo next=$?\n`, /next=0/), QUESTION);
    assert.equal(await wasRestored(), true, command);
  }
});

test('input that arrives before the question declines, and stays for its next reader', async (t) => {
  const { open, wasRestored } = await withSnapshot(t);
  const remote = `${RESTORE}; echo exit=$?; head -n 1 | tr a-z A-Z`;
  for (const [command, input, end] of [
    [SHELL, `${RESTORE}\n\n`, DECLINED],
    [remote, 'frankfurt\n', /exit=1.*FRANKFURT/s],
    [remote, '\x04', DECLINED],
  ] as const) {
    await open(command)(input, end);
    assert.equal(await wasRestored(), false);
  }
});
