import assert from 'node:assert/strict';
import type { Site } from '../../../../tools/cluster/builder.ts';
import { until } from '../../../../tools/cluster/node.ts';
import { type Area, sameReads } from '../area.ts';

const EXACT = ['12345678901234567890123', '0.10000000000000000000001', '1.50', '1e30'];
const DOCUMENT = { text: 'grün <&> \u2028 🔑', nested: [{ none: null }, true], ttl: '90s' };
const ODD_PATHS = [
  'a',
  'a/1',
  'a/b/c',
  'with space ',
  'ünï/🔑',
  'x|1',
  '50%?#',
  '.hidden',
  '__proto__',
  'config',
].map((path) => path.split('/').map(encodeURIComponent).join('/'));

const kv: Area = async (source, { name, exported }) => {
  const post = (path: string, body: unknown) => source.must('POST', path, body);
  const serves = (mount: string) =>
    until(`${mount} serves`, async () => (await source.statusOf(`${mount}/config`)) === 200);
  await post('sys/mounts/kv-one', { type: 'kv' });
  await post('sys/mounts/kv-upgraded', { type: 'kv', local: true });
  await post('kv-upgraded/old/app', DOCUMENT);
  await post('sys/mounts/kv-upgraded/tune', { options: { version: '2' } });
  await post('sys/mounts/kv-two', { type: 'kv', options: { version: '2' } });
  await serves('kv-two');
  await serves('kv-upgraded');
  await post('kv-upgraded/config', { cas_required: true, delete_version_after: '-1s' });
  await post('kv-two/config', { max_versions: 5, delete_version_after: '100h' });

  for (const path of ODD_PATHS) {
    await post(`kv-one/${path}`, { ...DOCUMENT, path });
    await post(`kv-two/data/${path}`, { data: { ...DOCUMENT, path } });
  }
  const numbers = `{"n":[${EXACT}]}`;
  await post('kv-one/numbers', numbers);
  await post('kv-two/data/numbers', `{"data":${numbers}}`);
  for (let n = 1; n <= 7; n++) await post('kv-two/data/history', { data: { n } });
  await post('kv-two/delete/history', { versions: [4, 7] });
  await post('kv-two/destroy/history', { versions: [5] });
  await post('kv-two/metadata/history', { custom_metadata: { owner: 'shop' }, cas_required: true });
  await post('kv-two/metadata/planned', { max_versions: 2, delete_version_after: '3h' });
  await post('kv-two/data/removed', { data: {} });
  await source.must('DELETE', 'kv-two/metadata/removed');

  const paths = [
    ...ODD_PATHS.flatMap((path) => [`kv-one/${path}`, `kv-two/data/${path}`]),
    ...['config', 'metadata/history', 'metadata/planned', 'metadata/?list=true'].map(
      (path) => `kv-two/${path}`,
    ),
    ...['config', 'metadata/old/app', 'data/old/app'].map((path) => `kv-upgraded/${path}`),
    'kv-one/?list=true',
  ];
  const version = (target: Site, n: number) => target.call('GET', `kv-two/data/history?version=${n}`);
  return {
    'settings, metadata and secrets read the same': await sameReads(
      source,
      paths,
      name === 'openbao' ? [] : ['current_metadata_version'],
    ),
    async 'numbers keep their digits'(target) {
      // Vault and OpenBao store the digits in version 2 too, but round them in each response.
      for (const path of exported ? ['kv-one/numbers'] : ['kv-one/numbers', 'kv-two/data/numbers'])
        assert.ok((await target.call('GET', path)).text.includes(EXACT.join(',')), path);
      assert.deepEqual((await target.read('kv-two/data/numbers')).data.n, EXACT.map(Number));
    },
    async 'deleted versions can be undeleted, and destroyed or pruned ones cannot'(target) {
      for (const n of [2, 4, 5, 7]) assert.equal((await version(target, n)).status, 404);
      await target.must('POST', 'kv-two/undelete/history', { versions: [2, 4, 5, 7] });
      for (const n of [2, 5]) assert.equal((await version(target, n)).status, 404);
      for (const n of [3, 4, 6, 7]) assert.deepEqual((await version(target, n)).json.data.data, { n });
    },
    async 'check-and-set is still required, and goes on from the last version'(target) {
      for (const path of ['kv-two/data/history', 'kv-upgraded/data/new'])
        assert.equal((await target.call('POST', path, { data: {} })).status, 400);
      const { data } = await target.must('POST', 'kv-two/data/history', { data: {}, options: { cas: 7 } });
      assert.equal(data.version, 8);
    },
  };
};

export default kv;
