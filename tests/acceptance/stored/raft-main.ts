/**
 * `node raft-main.ts PROGRAM VERSION` writes `raft-VERSION-SEAL.tar.gz` with a release's `holdfast`: three nodes whose first one
 * founded the cluster, then changed secrets and rotated the encryption key.
 */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { until } from '../../../tools/cluster/node.ts';
import { voterCount } from '../../../tools/cluster/raft.ts';
import { needEtcd } from '../../../tools/need.ts';
import { staticSeal } from '../site.ts';
import { call, Sample } from './sample.ts';

const [program, version] = process.argv.slice(2);
assert.ok(program && version, 'usage: raft-main.ts PROGRAM VERSION');
const launch = { program: resolve(program), env: { HOLDFAST_ETCD: needEtcd() } };

for (const seal of ['shamir', 'static']) {
  await using sample = new Sample();
  const stanza = seal === 'static' ? staticSeal() : '';
  const start = (name: string, port: number) => {
    writeFileSync(join(sample.folder, `${name}.hcl`), `${configOf(name, port)}${stanza}`);
    return sample.start(name, launch);
  };
  const [first, ...others] = await Promise.all([
    start('n1', 28_220),
    start('n2', 28_230),
    start('n3', 28_240),
  ]);
  const kind = seal === 'static' ? 'recovery' : 'secret';
  const { keys, root_token: root } = await call(first, 'sys/init', '', 'PUT', {
    [`${kind}_shares`]: 1,
    [`${kind}_threshold`]: 1,
  });
  const write = (path: string, body = {}, address = first) => call(address, path, root, 'PUT', body);
  const secrets: Record<string, string> = {};
  const fill = async (from: number, value: string) => {
    for (let n = from; n < from + 15; n++) {
      await write(`kv/${n}`, { value });
      secrets[n] = value;
    }
  };

  for (const key of keys) await write('sys/unseal', { key });
  await write('sys/mounts/kv', { type: 'kv' });
  await fill(0, 'before the first join');
  for (const address of others) {
    await write('sys/storage/raft/join', { leader_api_addr: first }, address);
    for (const key of keys) await write('sys/unseal', { key }, address);
  }
  await until(
    'all vote',
    async () => voterCount(await call(first, 'sys/storage/raft/configuration', root)) === 3,
  );
  await fill(10, 'before the rotation');
  await write('sys/rotate');
  await fill(20, 'after the rotation');
  await call(first, 'kv/0', root, 'DELETE');
  delete secrets[0];
  const token = (await write('auth/token/create')).auth.client_token;
  assert.equal((await call(first, 'sys/leader')).is_self, true, 'the first node stayed active');
  await sample.stop();
  writeFileSync(join(sample.folder, 'held.json'), JSON.stringify({ keys, token, secrets }));
  sample.pack(`raft-${version}-${seal}`);
}

function configOf(name: string, port: number): string {
  return `storage "raft" {
  path = "./${name}"
  node_id = "${name}"
}
listener "tcp" {
  address = "127.0.0.1:${port}"
  cluster_address = "127.0.0.1:${port + 1}"
  tls_disable = true
}
api_addr = "http://127.0.0.1:${port}"
cluster_addr = "https://127.0.0.1:${port + 1}"
disable_mlock = true
`;
}
