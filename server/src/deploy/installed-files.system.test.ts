import assert from 'node:assert/strict';
import { cpSync, existsSync } from 'node:fs';
import { test } from 'node:test';
import { loadConfig } from '../config/load.ts';
import { generatedFiles } from './generated-files.ts';
import { installedFiles } from './installed-files.ts';
import { readDescription } from './read-description.ts';
import { workspace } from './testing/example.ts';

test('a node reports each generated file, each copy of install.sh, and no secret', async (t) => {
  const { generate, folder, path, read, write } = workspace(t);
  await generate({ more: `directories { config = "${path('etc/holdfast')}", data = "${path('data')}" }` });
  for (const from of ['nodes/a1.test', 'secrets/nodes/a1.test'])
    cpSync(path(from), path('etc/holdfast'), { recursive: true });
  const copies = [...read('etc/holdfast/install.sh').matchAll(/install -D -m 0644 (\S+) \/(\S+)/g)];
  const install = () => {
    for (const [, name, to = ''] of copies) write(to, read(`etc/holdfast/${name}`));
  };
  install();
  const report = installedFiles(loadConfig([path('etc/holdfast/holdfast.hcl')], {}), true, folder);
  const { hosts } = await generatedFiles(readDescription(path('deployment.hcl')), folder, Date.now());
  const present = report().files.filter(({ copied }) => copied !== 'missing');
  assert.deepEqual(
    Object.fromEntries(present.map(({ name, copied }) => [name, copied])),
    Object.fromEntries(hosts[0]?.files.map(({ name, state }) => [name, state]) ?? []),
  );
  assert.equal(present.filter(({ copied, installed }) => installed?.state === copied).length, copies.length);

  const waiting = () => report().files.flatMap(({ name, awaits_restart }) => (awaits_restart ? [name] : []));
  install();
  write('etc/holdfast/holdfast.service', 'another unit');
  assert.deepEqual(waiting(), []);
  install();
  assert.deepEqual(waiting(), ['holdfast.service']);
  write('etc/holdfast/holdfast.hcl', 'password = "1234"');
  assert.equal(report().files[0]?.copied, 'not-generated');
});

test('a changed description is found without a write, unless the secrets are absent', async (t) => {
  const { generate, plan, folder, path, read, remove, write } = workspace(t);
  const found = async () =>
    (await generatedFiles(readDescription(path('deployment.hcl')), folder, Date.now())).plan;
  await plan();
  await assert.rejects(found, /-out/);
  await generate();
  assert.deepEqual(await found(), { kind: 'planned', paths: [] });
  await plan({ more: 'config { log_level = "debug" }' });
  assert.match(JSON.stringify(await found()), /planned.*nodes\/a1.test\/holdfast.hcl/);
  assert.doesNotMatch(read('nodes/a1.test/holdfast.hcl'), /debug/);
  write('nodes/a1.test/holdfast.hcl', 'edited');
  assert.match(JSON.stringify(await found()), /refused.*edited by hand/);
  remove('secrets');
  assert.deepEqual([await found(), existsSync(path('secrets'))], [{ kind: 'no-secrets' }, false]);
});
