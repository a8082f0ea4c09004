/** Confirmations on a real pseudo-terminal, which script(1) provides. */
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { until } from '../../tools/cluster/node.ts';
import { insist } from '../../tools/cluster/site.ts';
import { ROOT } from '../../tools/layers.ts';
import { startSite } from './site.ts';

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

test('a typed restore asks for the cluster name, and a script on the same terminal does not', async (t) => {
  const { open, wasRestored } = await withSnapshot(t);
  const type = open(`stty rows 24 cols 80; ${SHELL}`);
  await type('', /exit=0/);
  assert.match(await type(`${RESTORE}\n`, /Type "frankfurt" to continue/), /CONTINUES in 20s/);
  await type('yes\n', /Nothing has changed.*exit=1/s);
  assert.equal(await wasRestored(), false);

  await type(`${RESTORE}\n`, /Type "frankfurt" to continue/);
  await type('frankfurt\necho next=$?\n', /next=0/);
  assert.equal(await wasRestored(), true);

  await type(`echo '${RESTORE}' > restore.sh; sh restore.sh; echo next=$?\n`, /next=0/);
  assert.equal(await wasRestored(), true);
});

test('input that is waiting means a script, and stays for its next reader', async (t) => {
  const { open, wasRestored } = await withSnapshot(t);
  // The shell stands for that of sshd, which only passes on the command.
  const remote = `exec sh -c '${RESTORE} && head -c 9 | tr a-z A-Z'`;
  for (const [command, input, end] of [
    [SHELL, `${RESTORE}\necho next=$?\n`, /next=0/],
    [remote, 'next-host\n', /NEXT-HOST/],
    [remote, 'next-host', /NEXT-HOST/],
  ] as const) {
    assert.doesNotMatch(await open(command)(input, end), /to continue/);
    assert.equal(await wasRestored(), true);
  }
});

test('a program that types into a shell and waits for its prompt gets the restore', async (t) => {
  const { open, wasRestored } = await withSnapshot(t);
  const type = open(SHELL);
  await type('', /exit=0/);
  assert.match(await type(`${RESTORE}\n`, /exit=\d/), /CONTINUES in 5s.*Nobody answered.*exit=0/s);
  assert.equal(await wasRestored(), true);
});
