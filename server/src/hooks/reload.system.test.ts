import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { freePort } from '../../../tools/cluster/ports.ts';
import { scratchFolder } from '../../../tools/scratch-folder.ts';
import { parseConfig } from '../config/load.ts';
import { edges } from '../edges.ts';
import { release } from '../release.ts';
import { startServer } from '../start-server.ts';
import { execStanza } from './testing/configured.ts';

test('a reload adopts usable hooks and protects their files, and keeps them when the next ones are unusable', async (t) => {
  const folder = scratchFolder(t, 'holdfast-hooks-');
  const address = `127.0.0.1:${await freePort()}`;
  const base = `storage "inmem" {}\nrequest_workers = 0\nlistener "tcp" { address = "${address}", tls_disable = true }`;
  const configOf = (text: string) => parseConfig([{ file: 'c.hcl', text: `${base}\n${text}` }], {});
  const server = await startServer({
    config: configOf(''),
    release: release({}),
    edges,
    logSink: { write: () => undefined, mustWrite: async () => undefined },
    storageFailed: assert.fail,
  });
  t.after(() => server.stop());
  const headers: Record<string, string> = {};
  const ask = async (path: string, body?: object) => {
    const sent = body && { method: 'POST', body: JSON.stringify(body) };
    return (await fetch(`http://${address}/v1/sys/${path}`, { headers, ...sent })).text();
  };
  const { keys, root_token } = JSON.parse(await ask('init', { secret_shares: 1, secret_threshold: 1 }));
  await ask('unseal', { key: keys[0] });
  headers['x-vault-token'] = root_token;
  const script = join(folder, 'hook.sh');
  writeFileSync(script, 'echo moved');

  for (const text of [
    `public_addr = "http://${address}"\n${execStanza(['sh', script])}`,
    execStanza([join(folder, 'absent')]),
    `hook "http" { url = "http://${address}", secret_file = "${folder}/absent" }`,
    `hook "http" { url = "http://${address}", secret = "env://UNSET" }`,
    `hook "http" { url = "http://${address}", secret = "s", headers = { Authorization = "env://UNSET" } }`,
  ]) {
    await server.reload(() => configOf(text));
    assert.match(await ask('replication/dr/hooks/test', {}), /"output":"moved"/, text);
    assert.partialDeepStrictEqual(JSON.parse(await ask('config/state/sanitized')).data, {
      hooks: [{ name: 'exec' }],
      public_addr: `http://${address}`,
    });
  }
  assert.match(await ask('audit/file', { type: 'file', options: { file_path: script } }), /"errors"/);
  await server.reload(() => configOf(''));
  assert.match(await ask('replication/dr/hooks/test', {}), /has no hook/);
});
