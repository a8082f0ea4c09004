/** Writes the sample of three Raft nodes whose first one founded the cluster, then changed secrets and rotated the encryption key. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { callPlain } from '../../../tools/cluster/api.ts';
import { staticSeal } from '../../../tools/cluster/builder.ts';
import { type Launch, until } from '../../../tools/cluster/node.ts';
import { voterCount } from '../../../tools/cluster/raft.ts';
import { needEtcd } from '../../../tools/need.ts';
import type { Sample } from './sample.ts';

export async function writeRaft(sample: Sample, launch: Launch, seal: 'shamir' | 'static'): Promise<void> {
  const stanza = seal === 'static' ? staticSeal() : '';
  const start = (name: string, port: number) => {
    sample.configure(name, port, stanza);
    return sample.start(name, { ...launch, env: { HOLDFAST_ETCD: needEtcd() } });
  };
  const [first, ...others] = await Promise.all([
    start('n1', 28_220),
    start('n2', 28_230),
    start('n3', 28_240),
  ]);
  const kind = seal === 'static' ? 'recovery' : 'secret';
  const { keys, root_token: root } = await callPlain(first, 'sys/init', '', 'PUT', {
    [`${kind}_shares`]: 1,
    [`${kind}_threshold`]: 1,
  });
  const write = (path: string, body = {}, address = first) => callPlain(address, path, root, 'PUT', body);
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
    async () => voterCount(await callPlain(first, 'sys/storage/raft/configuration', root)) === 3,
  );
  await fill(10, 'before the rotation');
  await write('sys/rotate');
  await fill(20, 'after the rotation');
  await callPlain(first, 'kv/0', root, 'DELETE');
  delete secrets[0];
  const token = (await write('auth/token/create')).auth.client_token;
  assert.equal((await callPlain(first, 'sys/leader')).is_self, true, 'the first node stayed active');
  await sample.stop();
  writeFileSync(join(sample.folder, 'held.json'), JSON.stringify({ keys, token, secrets }));
}
