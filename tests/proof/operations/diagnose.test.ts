/** `operator diagnose` beside a single node. `nodes/raft-operator.test.ts` and the life-cycle campaign run it on clusters. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { test } from 'node:test';
import { startSite, staticSeal } from '../../../tools/cluster/builder.ts';
import { type TlsOptions, writeTlsFiles } from '../../../tools/cluster/certificates.ts';
import { freePort } from '../../../tools/cluster/ports.ts';

const DAY_MS = 86_400_000;

test('operator diagnose', async (t) => {
  const seal = staticSeal();
  const site = await startSite(t, 'diagnose', { seal });
  const { node } = site;
  const config = readFileSync(node.configFile, 'utf8');
  const certify = (options: TlsOptions = {}) =>
    writeTlsFiles(node.folder, {
      authority: node.tls.authority,
      notAfter: Date.now() + 90 * DAY_MS,
      ...options,
    });
  /** The limits and the disk of the machine that runs the test must not count. */
  const expect = async (text: string, code: number, pattern: RegExp, ...flags: readonly string[]) => {
    const file = join(node.folder, 'next.hcl');
    writeFileSync(file, text);
    const skip = '-skip=Check Operating System,check disk usage';
    const { status, stdout, stderr } = await site.cli(
      ['operator', 'diagnose', `-config=${file}`, skip, ...flags],
      { token: '' },
    );
    assert.match(stdout + stderr, pattern);
    assert.equal(status, code, stdout + stderr);
    assert.doesNotMatch(stdout + stderr, /[0-9a-f]{64}|hunter2/);
    return stdout;
  };
  await certify();

  await t.test('passes the configuration of the running server', async () => {
    const result = JSON.parse(
      await expect(config, 0, /in use by the running server.*decrypts the stored root key/s, '-format=json'),
    );
    assert.equal(result.status, 'ok');
  });

  await t.test("has Vault's exit codes for a wrong command line and a syntax error", async () => {
    assert.equal((await site.cli(['operator', 'diagnose'])).status, 3);
    await expect(config, 3, /not defined: -bogus/, '-bogus');
    await expect(`${config}\nlistener {`, 4, /failure \] Parse Configuration: .*next\.hcl:\d+:\d+/);
  });

  await t.test('compares the seal with the stored root key', async () => {
    await expect(config.replace(seal, staticSeal()), 1, /failure \] Seal "static"/);
    await expect(config.replace(seal, ''), 1, /failure \] Check Autounseal Encryption/);
    await expect(
      `${config.replace('seal "static" {', '$&\ndisabled = true')}\n${staticSeal('two')}`,
      2,
      /seal migration/,
    );
  });

  await t.test('warns before a certificate expires, and fails afterwards', async () => {
    await certify({ notAfter: Date.now() + 20 * DAY_MS });
    await expect(config, 2, /tls\.pem expires at/);
    await certify({ notAfter: Date.now() - DAY_MS / 2 });
    await expect(config, 1, /tls\.pem expired at/);
    await expect(
      config.replace('tls-key.pem', 'none.pem'),
      0,
      /Start Listeners: skipped as requested/,
      '-skip=listener',
    );
    await certify();
  });

  await t.test("notices a mistyped storage path, which it does not create, and Vault's data", async () => {
    const other = join(node.folder, 'other');
    await expect(config.replace(node.dataFolder, other), 2, /not initialized.*the storage path has changed/s);
    assert.equal(existsSync(other), false);
    mkdirSync(other);
    writeFileSync(join(other, 'vault.db'), '');
    await expect(config.replace(node.dataFolder, other), 1, /data of a Vault or OpenBao server/);
  });

  await t.test(
    "fails for another program's port, and for a database and a witness that are down",
    async () => {
      const [taken, closed] = [await freePort(), await freePort()];
      await using other = createServer().listen(taken, node.host);
      await once(other, 'listening');
      const stanza = (name: string) =>
        `${name} "postgresql" {\nconnection_url = "postgres://u:hunter2@127.0.0.1:${closed}/${name}"\n}`;
      await expect(
        `${config.replace(`:${node.apiPort}`, `:${taken}`).replace(/storage "raft" \{[^}]*\}/, stanza('storage'))}\n${stanza('witness')}`,
        1,
        /failure \] Check Storage Access.*failure \] Create Listeners.*failure \] Check Witness/s,
      );
    },
  );

  await t.test('changes no file of the storage', async () => {
    await node.stop('SIGTERM');
    const files = () =>
      readdirSync(node.dataFolder, { recursive: true, encoding: 'utf8' }).map((name) => [
        name,
        statSync(join(node.dataFolder, name)).ctimeMs,
      ]);
    const before = files();
    await expect(config, 0, /is free.*decrypts the stored root key/s);
    assert.deepEqual(files(), before);
  });

  await t.test(
    "fails for a log file that is a directory, another node's Raft files, and a lost root",
    async () => {
      const inData = (name: string) => join(node.dataFolder, name);
      mkdirSync(inData('raft'), { recursive: true });
      writeFileSync(inData('raft/member.json'), '{}');
      await expect(
        `${config}\nlog_file = "${node.folder}"`,
        1,
        /is not a file.*folder is not that member's/s,
      );
      for (const name of ['raft', 'db']) renameSync(inData(name), inData(`${name}.away`));
      await expect(config, 1, /"db" folder is missing/);
    },
  );
});
