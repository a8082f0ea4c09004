/** The authorization matrix from inside a namespace: every operation of every endpoint, by its administrator. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Endpoint, OperationDeclaration, OperationName } from '@holdfast/api';
import { BACKENDS } from '../../backends/backends.ts';
import { HANDLERS } from '../../node/handlers.ts';
import { Sites } from '../../testing/sites.ts';
import { entriesOf, Team } from '../../testing/teams.ts';

/** In every name and value of the others, and in nothing that the administrator sends. */
const PRIVATE = 'classified';

const MOUNT_OF: Readonly<Record<string, string>> = {
  sys: 'sys/',
  token: 'auth/token/',
  identity: 'identity/',
  cubbyhole: 'cubbyhole/',
  'kv-v1': 'kv1/',
  'kv-v2': 'kv/',
};

/** Without these a write is refused before its names are checked. */
const VALID: Readonly<Record<string, object>> = {
  'quotas/rate-limit/{name}': { rate: 1e9, role: '', group_by: 'ip' },
  'quotas/lease-count/{name}': { max_leases: 1e9, role: '' },
};

type Cell = { readonly endpoint: Endpoint; readonly operation: OperationName } & OperationDeclaration;

const CELLS: readonly Cell[] = HANDLERS.routes.flatMap(({ endpoint }) =>
  Object.entries(endpoint.operations).map(([name, declaration]) => ({
    ...declaration,
    endpoint,
    operation: name as OperationName,
  })),
);

function pathOf({ endpoint, operation }: Cell, value = 'x'): string {
  const owner = BACKENDS.find(({ routes }) => routes.some((route) => route.endpoint === endpoint));
  const mount = MOUNT_OF[endpoint.backend] ?? `${owner?.kind === 'auth' ? 'auth/' : ''}${owner?.name}/`;
  return mount + endpoint.path.replace(/\{[^}]+\}/g, value) + (operation === 'list' ? '/' : '');
}

const nameOf = (cell: Cell) => `${cell.operation} ${pathOf(cell)}`;

/** `org/red` with a parent, a sibling and the root, which all have data. */
async function company() {
  const sites = new Sites();
  const site = await sites.add('a');
  await site.write('sys/mounts/kv', { type: 'kv-v2' });
  const others = [new Team(site, ''), await Team.create(site, 'org'), await Team.create(site, 'org/blue')];
  const references: string[] = [];
  for (const team of others) {
    await team.write('sys/mounts/accounts', { type: 'accounts' });
    await team.write(`sys/auth/${PRIVATE}`, { type: 'userpass', description: PRIVATE });
    await team.write(`auth/${PRIVATE}/users/${PRIVATE}`, { password: PRIVATE });
    await team.write(`sys/policies/acl/${PRIVATE}`, {
      policy: `path "${PRIVATE}" { capabilities = ["read"] }`,
    });
    await team.write(`auth/token/roles/${PRIVATE}`);
    await team.put(PRIVATE, PRIVATE);
    await team.write(`sys/quotas/rate-limit/${PRIVATE}`, { rate: 1e9 });
    await team.write(`sys/quotas/lease-count/${PRIVATE}`, { max_leases: 1e9 });
    const login = await team.write(`auth/${PRIVATE}/login/${PRIVATE}`, { password: PRIVATE });
    references.push(
      ...['client_token', 'accessor', 'entity_id'].map((name) => login.text(`auth.${name}`)),
      (await team.write('identity/group', { name: PRIVATE })).text('data.id'),
      (await team.read('accounts/creds/app')).text('lease_id'),
      (await team.read(`sys/auth/${PRIVATE}`)).text('data.accessor'),
    );
  }
  const before = await entriesOf(site);
  const red = await Team.create(site, 'org/red');
  return { sites, site, red, others, references, before };
}

test('only these endpoints below sys/ answer in a namespace', async () => {
  const open = CELLS.filter(({ endpoint }) => endpoint.inNamespaces).map(({ endpoint }) => endpoint.path);
  assert.deepEqual(
    [...new Set(open.map((path) => path.split('/')[0]))].sort(),
    [
      ...['auth', 'capabilities', 'capabilities-accessor', 'capabilities-self', 'events', 'health'],
      ...['import', 'internal'],
      ...['leader', 'leases', 'locked-users', 'mfa', 'mounts', 'namespaces', 'plugins', 'policies', 'policy'],
      ...[
        'quotas',
        'recovery',
        'remount',
        'renew',
        'revoke',
        'revoke-force',
        'revoke-prefix',
        'seal-status',
        'search',
        'tools',
      ],
      'wrapping',
    ],
    'the handler of an endpoint with inNamespaces uses only tx, never core.store, and resolves the stored path of a token, lease or quota with findMountInCluster; then add its path here',
  );
  const { site, red } = await company();
  const before = await entriesOf(site);
  for (const cell of CELLS.filter(({ endpoint }) => endpoint.backend === 'sys' && !endpoint.inNamespaces)) {
    for (const answer of [
      await red.send(cell.operation, pathOf(cell)),
      await site.send(cell.operation, `org/red/${pathOf(cell)}`),
    ])
      assert.match(`${answer.status} ${answer.text('errors')}`, /^404 .*root namespace/, nameOf(cell));
  }
  assert.deepEqual(await entriesOf(site), before);
});

test('its token is refused everywhere in the root, the parent and a sibling', async () => {
  const { site, red, others } = await company();
  const before = await entriesOf(site);
  // These go to the namespace of the token.
  const isAboutSelf = ({ endpoint }: Cell) =>
    /^(?:lookup|renew|revoke)-self$|^wrapping\/rewrap$/.test(endpoint.path);
  const guarded = CELLS.filter(
    (cell) =>
      (cell.access === 'token' || cell.access === 'sudo') && (cell.states ?? ['active']).includes('active'),
  );
  assert.ok(guarded.length > 500);
  for (const { namespace } of others) {
    for (const cell of guarded.filter((one) => !isAboutSelf(one)))
      assert.equal((await red.in(namespace).send(cell.operation, pathOf(cell))).status, 403, nameOf(cell));
    assert.equal((await red.in(namespace).send('read', 'sys/internal/ui/mounts/kv')).status, 403);
  }
  assert.deepEqual(await entriesOf(site), before);
});

test('whatever it names in its own namespace, it neither sees nor changes anything of the others', async () => {
  const { sites, site, red, references, before } = await company();
  const ownMounts = new Set(['sys', 'token', 'identity', 'cubbyhole', 'kv-v2']);
  const endsItself = /^revoke-self$|^namespaces\/api-lock\/lock|^(?:leases\/)?revoke-(?:prefix|force)/;
  const cells = CELLS.filter(
    ({ endpoint }) =>
      ownMounts.has(endpoint.backend) &&
      (endpoint.backend !== 'sys' || endpoint.inNamespaces) &&
      !endsItself.test(endpoint.path),
  );
  for (const value of [...references, '../blue/kv', '/org/blue/kv', 'accounts/', 'x']) {
    for (const cell of cells) {
      const texts = Object.entries(cell.endpoint.fields).filter(
        ([, field]) => field.in !== 'path' && (field.type === 'string' || field.type === 'list'),
      );
      const body = {
        ...Object.fromEntries(texts.map(([name]) => [name, value])),
        ...VALID[cell.endpoint.path],
      };
      const answer = await sites.settle(red.send(cell.operation, pathOf(cell, value), body));
      assert.notEqual(answer.text('errors'), 'internal error', `${nameOf(cell)} ${value}`);
      assert.doesNotMatch(JSON.stringify(answer.json), new RegExp(PRIVATE), `${nameOf(cell)} ${value}`);
    }
  }
  assert.equal((await red.read('sys/mounts')).status, 200);
  for (const prefix of ['accounts', 'auth', '../blue'])
    await red.send('update', `sys/leases/revoke-force/${prefix}`);
  await sites.env.clock.advance(2000);
  const after = await entriesOf(site);
  for (const [key, value] of before) {
    if (!/core\/(?:mounts|auth)$/.test(key)) assert.equal(after.get(key), value, key);
  }
  assert.equal(sites.accounts.accounts.size, 3);
});

test('every endpoint of the import answers in a namespace', async () => {
  const ofImport = CELLS.filter(
    ({ endpoint }) => endpoint.backend === 'sys' && /^import\//.test(endpoint.path),
  );
  // The keys of a restored Vault's batch tokens belong to the whole cluster.
  const rootOnly = ofImport
    .filter(({ endpoint }) => !endpoint.inNamespaces)
    .map(({ endpoint }) => endpoint.path);
  assert.deepEqual([...new Set(rootOnly)], ['import/batch-tokens']);
  const site = await new Sites().add('a');
  const red = await Team.create(site, 'red');
  await red.write('sys/import/oidc-client', { name: 'app', client_id: 'id', client_secret: 'secret' });
  assert.equal((await red.read('identity/oidc/client/app')).at('data.client_id'), 'id');
  assert.equal((await site.read('identity/oidc/client/app')).status, 404);
});
