/** KV secrets that only Holdfast can store, and settings that only OpenBao enforces. */
import assert from 'node:assert/strict';
import { type ExportArea, findingAt, sameReads } from '../area.ts';

const LONG = `${'folder'.repeat(300)}/${'name'.repeat(400)}`;
const DEEP = `${'a/'.repeat(200)}z`;
const TOO_DEEP = `${'b/'.repeat(1000)}z`;

const ownKv: ExportArea = async (source, { name, exported }) => {
  const isOpenBao = name === 'openbao';
  const post = (path: string, body: unknown) => source.must('POST', path, body);
  const loss = (path: string) => findingAt(exported.report().losses, path);
  await post('sys/mounts/own-kv-one', { type: 'kv' });
  await post('own-kv-one/a..b', { n: 1 });
  await post('sys/mounts/own-kv', { type: 'kv' });
  for (const path of ['waiting/app', 'changed', 'a..b']) await post(`own-kv/${path}`, { n: 1 });
  await post('sys/mounts/own-kv/tune', { options: { version: '2' } });
  for (const path of ['changed', LONG, DEEP, TOO_DEEP, 'empty%2F%2Fsegment'])
    await post(`own-kv/data/${path}`, { data: { n: 2 } });
  await post('own-kv/data/null', { data: null });
  await post('own-kv/data/overflow', '{"data":{"n":1e999}}');
  await post('own-kv/metadata/guarded', { metadata_cas_required: true, metadata_cas: 0 });
  await post('sys/mounts/own-kv-guarded', { type: 'kv-v2' });
  await post('own-kv-guarded/config', { metadata_cas_required: true });
  await post('sys/namespaces/own-kv-team', {});
  await post('own-kv-team/sys/mounts/secret', { type: 'kv-v2' });
  await post('own-kv-team/secret/data/a/b', { data: { n: 3 } });
  const paths = ['waiting/app', 'a..b', 'changed', 'changed?version=1', 'null', LONG, DEEP];
  return {
    'secrets of an upgraded mount, and long paths, read the same': await sameReads(source, [
      ...paths.map((path) => `own-kv/data/${path}`),
      `own-kv/metadata/${LONG.split('/')[0]}?list=true`,
      ...(isOpenBao ? ['own-kv-one/a..b', 'own-kv-team/secret/data/a/b'] : []),
    ]),
    async 'the target writes, prunes, lists and deletes them'(target) {
      await target.must('POST', 'own-kv/metadata/waiting/app', { max_versions: 1 });
      const { data } = await target.must('POST', 'own-kv/data/waiting/app', {
        data: {},
        options: { cas: 1 },
      });
      assert.equal(data.version, 2);
      assert.equal(await target.statusOf('own-kv/data/waiting/app?version=1'), 404);
      await target.must('POST', 'own-kv/data/waiting/new', { data: {} });
      await target.must('DELETE', 'own-kv/metadata/waiting/app');
      assert.deepEqual((await target.read('own-kv/metadata/waiting?list=true')).keys, ['new']);
    },
    async 'what the target cannot serve is named'(target) {
      assert.match(loss(`own-kv/metadata/${TOO_DEEP}`), /too many segments/);
      assert.match(loss('own-kv/metadata/empty//segment'), /empty segment/);
      assert.match(loss('own-kv/data/overflow'), /range of a double/);
      assert.equal(await target.statusOf('own-kv/data/overflow'), 500);
      assert.match(loss('own-kv-one/a..b'), isOpenBao ? /^$/ : /two dots/);
    },
    async 'check-and-set of metadata is enforced, or its secrets stay behind'(target) {
      if (!isOpenBao) {
        for (const path of ['own-kv/metadata/guarded', 'own-kv-guarded/'])
          assert.match(loss(path), /metadata_cas_required/);
        for (const path of ['own-kv/metadata/guarded', 'own-kv-guarded/config'])
          assert.equal(await target.statusOf(path), 404);
        return;
      }
      for (const path of ['own-kv/metadata/guarded', 'own-kv-guarded/metadata/new'])
        assert.equal((await target.call('POST', path, { max_versions: 3 })).status, 400);
      await target.must('POST', 'own-kv/metadata/guarded', { max_versions: 3, metadata_cas: 1 });
    },
  };
};

export default ownKv;
