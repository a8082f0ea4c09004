import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { authorityOf, getCatalog, requireIssuer } from '../../../../backends/engines/pki/catalog.ts';
import { recordUnknown } from '../../../../backends/engines/pki/lost.ts';
import { receiveReports } from '../../../../backends/engines/pki/unified.ts';
import type { Json } from '../../../../model/logical/request.ts';
import { putJson } from '../../../../storage/barrier/json-entry.ts';
import type { Tx } from '../../../../storage/barrier/store.ts';
import { viewOf } from '../../../../storage/barrier/view.ts';
import { EC, numberOf, serialsOn, WEB } from '../../../../testing/backends/pki.ts';
import { emptyCluster, exported, roundTrip } from '../../../../testing/convert/exported.ts';
import type { Site } from '../../../../testing/sites.ts';

const PRODUCTS = ['vault', 'openbao'] as const;
const LOST = '7f'.repeat(20);
const ELSEWHERE = '6e'.repeat(20);

/** Creates a PKI mount with the roots "one" and "two", and the role "web". */
async function mounted(t: TestContext) {
  const cluster = await emptyCluster(t);
  const { site, env } = cluster;
  await site.write('sys/mounts/pki', { type: 'pki' });
  for (const name of ['one', 'two'])
    await site.write('pki/root/generate/internal', {
      ...EC,
      common_name: name,
      issuer_name: name,
      key_name: name,
    });
  await site.write('pki/roles/web', { ...WEB, generate_lease: true });
  const prefix = `shared/logical/${(await site.read('sys/mounts/pki')).text('data.uuid')}/`;
  return {
    cluster,
    site,
    issue: (more: Json = {}) => site.write('pki/issue/web', { common_name: 'a.example.com', ...more }),
    change: (work: (place: { view: Tx; env: typeof env }) => Promise<unknown>) =>
      site.vault.core.store.transact((tx) => work({ view: viewOf(tx, prefix), env })),
  };
}

const crlOf = async (site: Site, issuer: string) =>
  (await site.read(`pki/issuer/${issuer}/crl`)).text('data.crl');
const hexOn = (crl: string) =>
  serialsOn(crl)
    .map((serial) => serial.replaceAll(':', ''))
    .sort();

for (const product of PRODUCTS) {
  test(`a mount returns from ${product} with its settings, revocations and leases`, async (t) => {
    const { cluster, site, issue } = await mounted(t);
    const settings = {
      'issuer/two': {
        issuer_name: 'two',
        usage: 'ocsp-signing',
        manual_chain: 'self,one',
        ocsp_servers: 'http://a.example/ocsp',
      },
      'config/urls': { crl_distribution_points: 'http://a.example/crl' },
      'config/cluster': { path: 'https://a.example/v1/pki' },
      'config/crl': { expiry: '9h' },
      'config/acme': { enabled: true, allowed_issuers: 'one', eab_policy: 'always-required' },
      'config/auto-tidy': { enabled: true, tidy_cert_store: true, safety_buffer: '5h' },
    };
    for (const [path, body] of Object.entries(settings)) await site.write(`pki/${path}`, body);
    await site.write('pki/acme/new-eab');
    const [leased, revoked] = [await issue(), (await issue()).text('data.serial_number')];
    await site.write('pki/revoke', { serial_number: revoked });
    const number = numberOf(await crlOf(site, 'one'));
    const { back, losses } = await roundTrip(t, cluster, { product });
    assert.deepEqual(losses, []);
    for (const path of [
      ...Object.keys(settings),
      'roles/web',
      'key/one',
      'config/issuers',
      'config/keys',
      `cert/${revoked}`,
    ])
      assert.deepEqual(
        (await back.site.read(`pki/${path}`)).at('data'),
        (await site.read(`pki/${path}`)).at('data'),
        path,
      );
    await back.site.write('sys/leases/revoke', { lease_id: leased.text('lease_id'), sync: true });
    const crl = await crlOf(back.site, 'one');
    assert.deepEqual(serialsOn(crl).toSorted(), [revoked, leased.text('data.serial_number')].sort());
    assert.ok(numberOf(crl) > number);
  });
}

test('a revocation without its certificate stays on each CRL, also that of another cluster', async (t) => {
  const { cluster, change } = await mounted(t);
  await change(async (place) => {
    const { time, notAfter } = await recordUnknown(place, LOST);
    const list = authorityOf(requireIssuer(await getCatalog(place.view), 'two'));
    await receiveReports(place, {
      cluster: 'dublin',
      reports: [{ kind: 'revoked', serial: ELSEWHERE, time, notAfter, list }],
    });
  });
  const { back, losses, target } = await roundTrip(t, cluster);
  assert.deepEqual(losses, []);
  const expected = [[LOST], [ELSEWHERE, LOST]];
  const signed = [...target.scan('logical/')].filter(({ key }) => /\/crls\/[\da-f-]{36}$/.test(key));
  const stored = await Promise.all(
    signed.map(async ({ key }) => hexOn(Buffer.from((await target.get(key)) ?? []).toString('base64'))),
  );
  assert.deepEqual(
    stored.sort((a, b) => a.length - b.length),
    expected,
  );
  assert.deepEqual([hexOn(await crlOf(back.site, 'one')), hexOn(await crlOf(back.site, 'two'))], expected);
});

test('a revocation that cannot be exported takes the mount with it', async (t) => {
  const { site, change } = await mounted(t);
  await change(async ({ view }) =>
    putJson(view, `revoked/${LOST}`, { time: 1, notAfter: 2, list: '', reason: 1 }),
  );
  const { losses, target } = await exported(site);
  assert.match(
    losses.join(),
    /^pki\/: the mount is not exported: it would grant more without pki\/certs\/revoked\/7f:/,
  );
  assert.deepEqual(
    [...target.scan('logical/')].filter(({ key }) => key.includes('/config/key/')),
    [],
  );
});

test('metadata and pending requests for a revocation are named as losses', async (t) => {
  const { site, issue, change } = await mounted(t);
  const serial = (await issue({ cert_metadata: 'YQ==' })).text('data.serial_number');
  await change((place) =>
    receiveReports(place, { cluster: 'dublin', reports: [{ kind: 'requested', serial: '0a0b', time: 1 }] }),
  );
  const paths = (await exported(site)).losses.map((line) => line.split(': ')[0]);
  assert.deepEqual(paths.sort(), [`pki/cert-metadata/${serial}`, 'pki/certs/revocation-queue/0a:0b']);
});

const RESTRICTIONS = [
  [
    'vault',
    'roles/r',
    { not_after_bound: 'forbid' },
    /not exported: Vault has no not_after_bound/,
    undefined,
  ],
  [
    'vault',
    'roles/r',
    { allowed_ip_sans_cidr: '10.0.0.0/8' },
    /allowed_ip_sans_cidr/,
    { allow_ip_sans: false },
  ],
  [
    'vault',
    'issuer/two',
    { issuer_name: 'two', disable_path_length_checks: true },
    /Vault Community/,
    { disable_path_length_checks: false },
  ],
  [
    'openbao',
    'roles/r',
    { serial_number_source: 'json', allowed_serial_numbers: '*' },
    /serial_number_source/,
    { allowed_serial_numbers: [] },
  ],
  [
    'openbao',
    'issuer/two',
    { issuer_name: 'two', leaf_not_after_behavior: 'always_enforce_err' },
    /does not issue/,
    { usage: 'crl-signing,ocsp-signing,read-only' },
  ],
  ['openbao', 'config/acme', { enabled: true, max_ttl: '24h' }, /no max_ttl/, { enabled: false }],
  [
    'openbao',
    'config/acme',
    { enabled: true, challenge_permitted_ip_ranges: '10.0.0.0/8' },
    /ip_ranges/,
    { enabled: false },
  ],
] as const;

for (const [product, path, body, finding, narrowed] of RESTRICTIONS) {
  test(`${path} with ${Object.keys(body).join(' and ')} grants less on ${product}, and is no loss on the other product`, async (t) => {
    const { cluster, site } = await mounted(t);
    await site.write(`pki/${path}`, body);
    const { back, losses } = await roundTrip(t, cluster, { product });
    assert.equal(losses.length, 1);
    assert.match(losses.join(), finding);
    const data = (await back.site.read(`pki/${path}`)).at('data');
    for (const [name, value] of Object.entries(narrowed ?? {})) assert.deepEqual(Object(data)[name], value);
    assert.equal(data === undefined, narrowed === undefined);
    assert.deepEqual(
      (await exported(site, { product: product === 'vault' ? 'openbao' : 'vault' })).losses,
      [],
    );
  });
}

test('a role with templated domains gets a warning for either target', async (t) => {
  const { site } = await mounted(t);
  const own = { allowed_domains: '{{identity.entity.name}}', allowed_domains_template: true };
  await site.write('pki/roles/own', { ...EC, ...own });
  for (const product of PRODUCTS) {
    const { warnings } = await exported(site, { product });
    assert.deepEqual(
      warnings.filter((line) => /empty or has an @/.test(line)).map((line) => line.split(':')[0]),
      ['pki/roles/own'],
    );
  }
});
