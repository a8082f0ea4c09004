/** `operator export` as operators and key holders use it, with a DR pair and a genuine Vault: refusals, interruptions, and the way back. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { globSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { type Site, startPair, startSite } from '../../../tools/cluster/builder.ts';
import { expectExit } from '../../../tools/cluster/cli.ts';
import { until } from '../../../tools/cluster/node.ts';
import { ROOT } from '../../../tools/layers.ts';
import { saveSnapshot, startSource } from './source.ts';
import { exportCommand, quorumOf, runExport } from './target.ts';

const SECRET = 'a-value-that-stands-in-no-file';

async function isEmpty(target: Site): Promise<boolean> {
  return !('secret/' in (await target.read('sys/mounts')));
}

/** It has the keys of the target, and waits for the key holders. */
async function begin(site: Site, target: Site, tokens: readonly string[] = [], staysAtPrompt = false) {
  const { args, env } = exportCommand(site, target, { tokens });
  const child = spawn(join(ROOT, 'bin', 'holdfast'), args, { env: { ...process.env, ...env } });
  const [ended, output] = [once(child, 'close'), { text: '' }];
  for (const stream of [child.stdout, child.stderr])
    stream.on('data', (piece) => {
      output.text += piece;
    });
  child.stdin.write(`${quorumOf(target).join('\n')}\n`);
  if (!staysAtPrompt) child.stdin.end();
  const nonce = await until(
    () => `a nonce in ${output.text}`,
    async () => /-nonce=(\S+)\n/.exec(output.text)?.[1],
  );
  async function consent(): Promise<void> {
    for (const key of quorumOf(site)) {
      const result = await site.cli(['operator', 'export', `-nonce=${nonce}`], { token: '', stdin: key });
      const { stderr } = expectExit(result);
      assert.ok(stderr.includes(target.node.address), stderr);
    }
  }
  return { child, ended, output, consent };
}

function filesWith(text: string, ...sites: readonly Site[]): readonly string[] {
  const files = sites.flatMap(({ node }) => globSync(join(node.folder, '**', '*')));
  return files.filter(
    (file) =>
      statSync(file, { throwIfNoEntry: false })?.isFile() &&
      !file.endsWith('/tokens') &&
      readFileSync(file).includes(text),
  );
}

test('an export of a DR pair', async (t) => {
  const [{ a, b }, target] = await Promise.all([startPair(t), startSource(t, 'vault-2.0.1')]);
  const auditFile = await a.auditToFile();
  await a.put('app', SECRET);
  const kept: string = await a.createToken({ ttl: '2h' });

  await t.test('a dry run changes neither server', async () => {
    const stdin = quorumOf(target).join('\r\n');
    const { stdout } = expectExit(await runExport(a, target, { flags: ['-dry-run'], stdin }));
    assert.match(stdout, /^secret\/ +kv +1 +0$/m);
    assert.match(stdout, /These clients must log in again:/);
    assert.deepEqual(await target.read('sys/audit'), {});
  });

  await t.test(
    'an audit device with log_raw gets neither the keys of the target nor the tokens',
    async () => {
      const file_path = join(a.node.folder, 'raw.log');
      await a.must('POST', 'sys/audit/raw', { type: 'file', options: { file_path, log_raw: 'true' } });
      const { status, stdout, stderr } = await runExport(a, target, { flags: ['-dry-run'], tokens: [kept] });
      await a.must('DELETE', 'sys/audit/raw');
      assert.match(stdout + stderr, /it has log_raw[\s\S]*-accept-warnings/);
      assert.equal(status, 2);
      assert.match(readFileSync(file_path, 'utf8'), /"target_address"/);
      for (const text of [kept, ...target.keys]) assert.deepEqual(filesWith(text, a), []);
    },
  );

  await t.test('wrong keys, a loss and another Holdfast are refused before anything stops', async (inner) => {
    const wrongTarget = await runExport(a, target, { stdin: quorumOf(a).join('\n') });
    assert.match(wrongTarget.stderr, /keys do not open the target/);
    const wrongShare = await runExport(a, target, {
      stdin: [...quorumOf(target), ...quorumOf(target)].join('\n'),
    });
    assert.match(wrongShare.stderr, /not one of the current unseal keys[\s\S]*serves as before/);
    await a.must('POST', 'sys/namespaces/team', {});
    const loss = await runExport(a, target);
    assert.match(loss.stdout + loss.stderr, /only OpenBao takes namespaces[\s\S]*-partial/);
    await a.must('DELETE', 'sys/namespaces/team');
    const own = await runExport(a, await startSite(inner, 'other'));
    assert.match(own.stderr, /not a snapshot of Vault or OpenBao/);
    const other = await runExport(
      a,
      await startSource(inner, 'openbao', { extraConfig: 'max_lease_ttl = "9000h"' }),
    );
    assert.match(other.stderr, /Restart it with those of this cluster: .* max_lease_ttl = "2764800s"/);
    assert.deepEqual(
      [wrongTarget, wrongShare, loss, own, other].map(({ status }) => status),
      [2, 2, 2, 2, 2],
    );
    assert.ok(await isEmpty(target));
  });

  for (const signal of ['SIGINT', 'SIGKILL'] as const) {
    await t.test(
      `after ${signal} while writes are stopped, the cluster resumes, and the target stays empty`,
      async () => {
        const { child, ended, output, consent } = await begin(a, target);
        process.kill(target.node.pid ?? assert.fail(), 'SIGSTOP');
        await consent();
        await until('writes stop', async () => /takes no writes/.test((await a.put('meanwhile', 1)).text));
        await until('it is read', async () => (await a.read('sys/export')).state === 'ready');
        assert.deepEqual(filesWith(SECRET, a, b), []);
        child.kill(signal);
        process.kill(target.node.pid ?? assert.fail(), 'SIGCONT');
        await ended;
        if (signal === 'SIGINT') assert.match(output.text, /interrupted[\s\S]*serves as before/);
        assert.equal((await a.put('meanwhile', 1)).status, signal === 'SIGINT' ? 200 : 503);
        await until('writes resume', async () => (await a.put('meanwhile', 1)).status === 200);
        assert.ok(await isEmpty(target));
      },
    );
  }

  await t.test('if the target is lost before the snapshot, the cluster resumes at once', async () => {
    const { ended, output, consent } = await begin(a, target);
    await target.stop('SIGKILL');
    await consent();
    assert.deepEqual(await ended, [2, null]);
    assert.match(output.text, /the target[\s\S]*serves as before/);
    assert.equal((await a.put('meanwhile', 2)).status, 200);
    await target.resume();
    await until('the target serves', async () => (await target.statusOf('sys/mounts')) === 200);
    assert.ok(await isEmpty(target));
  });

  await t.test(
    'with the key holders at other terminals, the target gets the data, and both sites stop',
    async () => {
      const { ended, output, consent } = await begin(a, target, [kept]);
      await consent();
      assert.deepEqual(await ended, [0, null], output.text);
      assert.equal(await target.get('app', kept), SECRET);
      assert.equal(await target.get('meanwhile'), 2);
      assert.match((await a.call('GET', 'secret/data/app')).text, /was exported/);
      for (const site of [a, b]) {
        const { stdout } = await site.cli(['operator', 'dr', 'status', '-brief']);
        assert.match(stdout, /No cluster is known to serve[\s\S]*was exported/);
      }
      assert.match(readFileSync(auditFile, 'utf8'), /"path":"sys\/export\/snapshot"/);
      for (const text of [SECRET, kept, ...target.keys, ...a.keys]) {
        assert.deepEqual(filesWith(text, a, b), []);
        assert.ok(!output.text.includes(text));
      }
    },
  );

  await t.test(
    'a promoted secondary stays out of service, until the export is cancelled with force',
    async () => {
      await a.stop('SIGKILL');
      const promoted = b.promote();
      await until('it is a primary', async () => (await b.drStatus()).mode === 'primary');
      assert.match((await b.call('GET', 'secret/data/app')).text, /was exported/);
      assert.equal((await b.cli(['operator', 'export', '-cancel'])).status, 2);
      await b.command('operator', 'export', '-cancel', '-force', '-yes');
      await promoted;
      assert.equal(await b.get('app', kept), SECRET);
    },
  );
});

test('neither a forgotten terminal nor a restore undoes a completed export', async (t) => {
  const [site, target] = await Promise.all([startSite(t, 'a'), startSource(t, 'openbao')]);
  const snapshot = await saveSnapshot(site);
  const forgotten = await begin(site, target, [], true);
  await site.must('DELETE', 'sys/export');
  assert.equal((await runExport(site, target)).status, 0);
  await site.restart();
  await until('it is active', async () => (await site.statusOf('sys/export')) === 200);
  forgotten.child.stdin.end('\n');
  assert.deepEqual(await forgotten.ended, [2, null]);
  assert.match(forgotten.output.text, /another\s+export\s+has\s+begun\s+since/);
  const restore = await site.cli(['operator', 'raft', 'snapshot', 'restore', snapshot]);
  assert.match(restore.stderr, /was exported/);
  assert.match((await site.call('GET', 'sys/mounts')).text, /was exported/);
});

test('if the target loses the snapshot, the command says that neither server serves', async (t) => {
  const [site, target] = await Promise.all([startSite(t, 'a'), startSource(t, 'openbao')]);
  const { child, ended, output, consent } = await begin(site, target);
  await consent();
  await until('it waits for the target', async () => output.text.includes('has stopped serving'));
  await target.stop('SIGKILL');
  await until('it tells why', async () => output.text.includes('Still waiting for the target: '));
  child.kill('SIGINT');
  assert.deepEqual(await ended, [2, null]);
  assert.match(output.text, /serves no clients[\s\S]*-cancel\s+-force/);
  assert.match((await site.cli(['operator', 'dr', 'status', '-brief'])).stdout, /was exported/);
});
