import assert from 'node:assert/strict';
import type { Site } from '../../../../tools/cluster/builder.ts';
import { until } from '../../../../tools/cluster/node.ts';
import type { Area } from '../area.ts';
import { authMount, dropped, each, oldTokenFields, TOKEN_FIELDS } from '../auth-mount.ts';

const approle: Area = async (source, context) => {
  const mount = await authMount(source, 'approle', 'approle-area');
  const { at, write, tryLogin } = mount;
  const limits = { secret_id_bound_cidrs: '127.0.0.0/8', secret_id_num_uses: 9, secret_id_ttl: 3600 };
  await mount.writeAll(
    'role/Full',
    { ...TOKEN_FIELDS, ...limits, role_id: 'Chosen', local_secret_ids: true },
    ['bind_secret_id', 'bound_cidr_list'],
  );
  await write('role/open', {
    ...oldTokenFields('policies', 'period'),
    role_id: 'open',
    bind_secret_id: false,
    bound_cidr_list: '127.0.0.1/32',
  });
  await write('role/plain', {});
  await write('role/again', { role_id: 'again' });
  async function pair(role: string, body = {}, path = 'secret-id') {
    const { role_id } = await source.read(at(`role/${role}/role-id`));
    return {
      role_id,
      secret_id: (await source.must('POST', at(`role/${role}/${path}`), body)).data.secret_id,
    };
  }
  const expired = await pair('plain', { ttl: 1 });
  const expiry = Date.now() + 1000;
  const own = {
    metadata: '{"host":"a"}',
    cidr_list: '127.0.0.0/24',
    token_bound_cidrs: '127.0.0.1/32',
    num_uses: 5,
    ttl: 3000,
  };
  const full = await pair('FULL', { ...own, secret_id: 'Chosen too' }, 'custom-secret-id');
  const [counted, spent] = [await pair('plain', { num_uses: 3 }), await pair('plain', { num_uses: 1 })];
  const [destroyed, ofFormerRole] = [await pair('plain'), await pair('again')];
  const elsewhere = await pair('plain', { cidr_list: '10.0.0.0/8' });
  await source.must('POST', at('role/plain/secret-id/destroy'), destroyed);
  await source.must('DELETE', at('role/again'));
  await write('role/again', { role_id: 'again' });
  for (const used of [counted, spent]) await mount.login(used);
  const open = await mount.login({ role_id: 'open' });
  const logins = [open, await mount.login(full), await mount.login(await pair('plain'))];
  async function lookUp(site: Site) {
    const { data } = await site.must('POST', at('role/full/secret-id/lookup'), full);
    return Object.fromEntries(
      Object.entries(data).map(([name, value]) => [
        name,
        name.endsWith('_time') ? Date.parse(String(value)) : value,
      ]),
    );
  }
  const before = await lookUp(source);
  return {
    'roles read the same': await mount.sameReads(
      ['role?list=true', 'role/plain/role-id', 'role/full/secret-id?list=true'],
      dropped(context),
    ),
    'a secret ID keeps its accessor, times and limits': async (target) =>
      assert.deepEqual(await lookUp(target), before),
    'tokens renew and clients log in': each(...logins.map(({ carriesOn }) => carriesOn)),
    async 'a secret ID has the uses that were left'(target) {
      for (const status of [200, 200, 400]) assert.equal((await tryLogin(target, counted)).status, status);
    },
    async 'dead secret IDs stay dead'(target) {
      await until('the secret ID has expired', async () => Date.now() > expiry);
      for (const dead of [expired, spent, destroyed, ofFormerRole])
        assert.match((await tryLogin(target, dead)).text, /invalid role or secret ID/);
      assert.match((await tryLogin(target, elsewhere)).text, /CIDR/);
    },
    async 'a token is not renewed without its role'(target) {
      await target.must('DELETE', at('role/open'));
      assert.match((await open.renew(target)).text, /does not exist/);
    },
  };
};

export default approle;
