/**
 * Raft clusters of earlier releases open, whole (`stored/raft-main.ts` writes the samples). The founding node of 0.2.0 stored no
 * rows of the Merkle index, so the row of the rotated keyring is stale.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../../../tools/cluster/node.ts';
import { needEtcd } from '../../../tools/need.ts';
import { call, Sample } from '../stored/sample.ts';

const REBUILT = /the Merkle tree is being rebuilt/;

for (const seal of ['shamir', 'static']) {
  test(`a rotated cluster of 0.2.0 with a ${seal} seal opens, and converts itself`, async (t) => {
    const sample = Sample.unpack(t, `raft-0.2.0-${seal}`);
    assert.match(await startAndRead(sample), REBUILT);
    await until(
      () => `the rows are deleted:\n${sample.log}`,
      async () => /the data of the earlier format is deleted/.test(sample.log),
    );
    assert.equal(sample.log.match(/is converted to format 4.*needs_copy=false/g)?.length, 3, sample.log);
    await sample.stop();
    assert.doesNotMatch(await startAndRead(sample), REBUILT);
    assert.doesNotMatch(sample.log, /damaged/);
  });
}

/** Returns what the nodes logged meanwhile. */
async function startAndRead(sample: Sample): Promise<string> {
  const { keys, token, secrets } = sample.json('held');
  const logged = sample.log.length;
  const env = { HOLDFAST_ETCD: needEtcd() };
  const nodes = await Promise.all(['n1', 'n2', 'n3'].map((name) => sample.start(name, { env })));
  for (const node of nodes) for (const key of keys) await call(node, 'sys/unseal', '', 'PUT', { key });
  for (const node of nodes) {
    const read = async (path: string) => (await call(node, path, token)).data;
    const names = await until(
      () => `${node} serves:\n${sample.log}`,
      () => read('kv?list=true').catch(() => undefined),
    );
    const found: Record<string, string> = {};
    for (const name of names.keys) found[name] = (await read(`kv/${name}`)).value;
    assert.deepEqual(found, secrets);
    assert.equal((await read('sys/key-status')).term, 2);
    assert.equal((await read('sys/replication/merkle-check')).merkle_corruption_report.corrupted_root, false);
  }
  return sample.log.slice(logged);
}
