/** PKI: the restrictions that a target lacks, the decisions of roles, revocations without a certificate, tidy, and ACME orders. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { createHash, X509Certificate } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { AnyJson } from '../../../../tools/cluster/api.ts';
import type { Site } from '../../../../tools/cluster/builder.ts';
import { acmeClient, mountUrl } from '../acme-client.ts';
import { type Checks, type ExportArea, findingAt } from '../area.ts';
import { mountEngine } from '../engine.ts';

type Context = Parameters<ExportArea>[1];

const EC = { key_type: 'ec' };
const ANY = { ...EC, allow_any_name: true, ttl: '1h' };
const DOMAIN = { ...EC, allowed_domains: 'example.com,*.glob.example', ttl: '1h' };
const ROLES = {
  subdomains: {
    ...DOMAIN,
    allow_subdomains: true,
    allow_wildcard_certificates: false,
    cn_validations: 'hostname',
  },
  bare: { ...DOMAIN, allow_bare_domains: true, allow_localhost: false, allow_ip_sans: false },
  glob: { ...DOMAIN, allow_glob_domains: true, require_cn: false, max_ttl: '2h' },
  extras: {
    ...ANY,
    allowed_uri_sans: 'spiffe://a/*',
    allowed_other_sans: '1.2.3;UTF8:a*',
    allowed_serial_numbers: 'a*',
    allowed_user_ids: 'ann',
  },
};
const NAMES = [
  '',
  'example.com',
  'a.example.com',
  '*.example.com',
  'a.glob.example',
  'badexample.com',
  'localhost',
  'ann@example.com',
];
const REQUESTS = [
  {},
  { alt_names: 'other.example' },
  { ip_sans: '10.1.2.3' },
  { ttl: '500h' },
  ...['a', 'b'].flatMap((letter) => [
    { uri_sans: `spiffe://${letter}/x` },
    { other_sans: `1.2.3;UTF8:${letter}1` },
    { serial_number: `${letter}1` },
    { user_ids: `${letter}nn` },
  ]),
];
const KEYS = [{ key_type: 'rsa' }, { key_type: 'ec', key_bits: 384 }, { key_type: 'ed25519' }] as const;
const POLLS_MAX = 100;

const ownPki: ExportArea = async (source, context) => ({
  ...(await restrictions(source, context)),
  ...(await revocations(source, context)),
  ...(await completedOrder(source, context)),
  async 'the target migrates nothing, and logs no error'(target) {
    const lines = (await target.node.log()).split('\n').filter((line) => line.includes('secrets.pki'));
    assert.deepEqual(
      lines.filter((line) => /migrat|\[ERROR\]/i.test(line)),
      [],
    );
  },
});
export default ownPki;

async function restrictions(source: Site, { name, exported }: Context): Promise<Checks> {
  const { write, read, fill, refuses } = await mountEngine(source, 'own-pki', 'pki');
  const newRoot = (issuer_name: string, body: object = EC) =>
    write(source, 'root/generate/internal', { common_name: issuer_name, issuer_name, ttl: '100h', ...body });
  await newRoot('root');
  const strict = await newRoot('strict');
  for (const key of KEYS) await newRoot(key.key_type, key);
  await fill({
    ...Object.fromEntries(Object.entries(ROLES).map(([role, body]) => [`roles/${role}`, body])),
    ...Object.fromEntries(KEYS.map((key) => [`roles/${key.key_type}`, { ...ANY, ...key }])),
    'roles/bound': { ...ANY, not_after_bound: 'forbid' },
    'roles/ranges': { ...ANY, allowed_ip_sans_cidr: '10.200.2.3/9,2001:db8::/33,192.0.2.1' },
    'roles/serial': { ...ANY, allowed_serial_numbers: '*', serial_number_source: 'json' },
    'issuer/strict': { issuer_name: 'strict', leaf_not_after_behavior: 'always_enforce_err' },
    'config/acme': { enabled: true, challenge_excluded_ip_ranges: '10.0.0.0/8' },
    'config/cluster': { path: mountUrl('own-pki') },
  });
  async function decisions(site: Site): Promise<readonly string[]> {
    const all: string[] = [];
    for (const role of Object.keys(ROLES)) {
      for (const body of NAMES.flatMap((common_name) => REQUESTS.map((wish) => ({ common_name, ...wish })))) {
        const { status, json } = await site.call('POST', `own-pki/issue/${role}`, body);
        const hours = status === 200 && Math.round((json.data.expiration - Date.now() / 1000) / 3600);
        all.push(`${role} ${JSON.stringify(body)}: ${hours || 'refused'}`);
      }
    }
    return all;
  }
  const before = await decisions(source);
  const { csr } = await write(source, 'intermediate/generate/internal', {
    ...EC,
    common_name: 'a',
    serial_number: 'from-csr',
  });
  const isVault = name !== 'openbao';
  const lossAt = (path: string) => findingAt(exported.report().losses, `own-pki/${path}`);
  const leaf = { common_name: 'a' };
  return {
    async 'roles decide generated requests as before'(target) {
      assert.deepEqual(await decisions(target), before);
    },
    async 'each type of key signs each other, and its CRL'(target) {
      for (const { key_type: issuer } of KEYS)
        for (const { key_type: role } of KEYS) await write(target, `issuer/${issuer}/issue/${role}`, leaf);
      assert.equal((await read(target, 'crl/rotate')).success, true);
    },
    async 'no request passes not_after_bound'(target) {
      const not_after = new Date(Date.now() + 7_200_000).toISOString();
      await refuses(target, 'issue/bound', { ...leaf, not_after }, isVault ? /unknown role/ : /forbid/);
      if (!isVault)
        return refuses(target, 'issue/bound', { ...leaf, not_before: '2020-01-01T00:00:00Z' }, /forbid/);
      await refuses(target, 'sign-verbatim/bound', { csr, not_after }, /unknown role/);
      assert.match(lossAt('roles/bound'), /not_after_bound/);
    },
    async 'no request passes allowed_ip_sans_cidr'(target) {
      for (const ip_sans of ['10.127.0.1', '2001:db8:8000::1', '192.0.2.2'])
        await refuses(target, 'issue/ranges', { ...leaf, ip_sans }, /not allowed/);
      if (isVault) assert.match(lossAt('roles/ranges'), /allow_ip_sans=false/);
      else await write(target, 'issue/ranges', { ...leaf, ip_sans: '10.128.0.1,2001:db8:7000::1,192.0.2.1' });
    },
    async 'no CSR passes serial_number_source'(target) {
      if (isVault) {
        const { certificate } = await write(target, 'sign/serial', { csr });
        return assert.equal(new X509Certificate(certificate).subject, 'CN=a');
      }
      await refuses(target, 'sign/serial', { csr }, /not allowed/);
      assert.match(lossAt('roles/serial'), /serial_number_source/);
    },
    async 'no CA outlives an issuer with always_enforce_err'(target) {
      const body = { csr, common_name: 'late', ttl: '200h' };
      await refuses(target, 'issuer/strict/sign-intermediate', body, isVault ? /beyond/ : /usage/);
      assert.equal(/always_enforce_err/.test(lossAt(`issuer/${strict.issuer_id}`)), !isVault);
    },
    async 'ACME is disabled where its address ranges would be ignored'(target) {
      assert.equal(await target.statusOf('own-pki/acme/directory'), isVault ? 200 : 404);
      assert.equal(/ACME is disabled/.test(lossAt('config/acme')), !isVault);
    },
  };
}

async function revocations(source: Site, { exported }: Context): Promise<Checks> {
  const mount = 'own-pki-revoked';
  const { write, read, fill } = await mountEngine(source, mount, 'pki');
  const file = (name: string) => join(source.node.folder, `${mount}-${name}`);
  const openssl = (...args: readonly string[]) =>
    execFileSync('openssl', args, { encoding: 'utf8', stdio: 'pipe' });
  for (const name of ['one', 'two']) {
    const root = await write(source, 'root/generate/exported', {
      ...EC,
      common_name: name,
      issuer_name: name,
      ttl: '100h',
    });
    writeFileSync(file(name), `${root.certificate}\n${root.private_key}\n`);
  }
  await fill({ 'roles/any': ANY, 'roles/unstored': { ...ANY, no_store: true } });
  const issue = (role: string, ttl = '1h') => write(source, `issue/${role}`, { common_name: 'a', ttl });
  const [good, bad, unstored, brief] = [
    await issue('any'),
    await issue('any'),
    await issue('unstored'),
    await issue('any', '4s'),
  ];
  for (const { certificate } of [brief, bad, unstored]) await write(source, 'revoke', { certificate });
  /** An intermediate CA that this mount has not stored. */
  async function revokedIssuer(parent: string, serial: string): Promise<string> {
    openssl(
      ...`req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 1 -subj /CN=${parent}${serial} -set_serial 0x${serial}`.split(
        ' ',
      ),
      ...['-CA', file(parent), '-keyout', file('key'), '-out', file('child')],
    );
    const imported = await write(source, 'issuers/import/cert', {
      pem_bundle: readFileSync(file('child'), 'utf8'),
    });
    await write(source, `issuer/${imported.imported_issuers[0]}/revoke`);
    return imported.imported_issuers[0];
  }
  await revokedIssuer('one', '0a01');
  for (const [parent, serial] of [
    ['one', '0a02'],
    ['one', '0a03'],
    ['two', '0a03'],
  ] as const)
    await source.must('DELETE', `${mount}/issuer/${await revokedIssuer(parent, serial)}`);
  const hex = ({ serial_number }: AnyJson): string => serial_number.replaceAll(':', '');
  async function listed(site: Site, issuer: string): Promise<readonly string[]> {
    writeFileSync(file('crl'), (await read(site, `issuer/${issuer}/crl`)).crl);
    const text = openssl('crl', '-noout', '-text', '-in', file('crl'), '-CAfile', file(issuer));
    return [...text.matchAll(/Serial Number: (\w+)/g)].map(([, serial = '']) => serial.toLowerCase()).sort();
  }
  const status = ({ node }: Site, serial: string) =>
    /: (\w+)/.exec(
      openssl(
        ...['ocsp', '-issuer', file('one'), '-CAfile', file('one'), '-no_nonce', '-serial', `0x${serial}`],
        ...['-no_proxy', new URL(node.address).hostname, '-url', `${node.address}/v1/${mount}/ocsp`],
      ),
    )?.[1];
  const lasting = [hex(bad), hex(unstored), '0a01', '0a02'];
  const expectLists = async (site: Site, ...more: readonly string[]) =>
    assert.deepEqual(
      [await listed(site, 'one'), await listed(site, 'two')],
      [[...lasting, '0a03', ...more].sort(), ['0a03']],
    );
  await expectLists(source, hex(brief));
  return {
    async 'the first CRL and OCSP have every revocation'(target) {
      await expectLists(target, hex(brief));
      assert.deepEqual(
        [hex(good), ...lasting].map((serial) => status(target, serial)),
        ['good', ...lasting.map(() => 'revoked')],
      );
    },
    async 'a serial number that two CAs have revoked is named, and is never good'(target) {
      assert.match(findingAt(exported.report().losses, `${mount}/certs/revoked/0a:03`), /two CAs/);
      assert.match(String(status(target, '0a03')), /revoked|unknown/);
    },
    async 'a rebuilt CRL has them too, and an old certificate that is revoked by its serial number'(target) {
      await write(target, 'revoke', { serial_number: good.serial_number });
      await expectLists(target, hex(brief), hex(good));
      assert.equal(status(target, hex(good)), 'revoked');
    },
    async 'tidy removes only the expired revocation'(target) {
      await sleep(Math.max(0, 1000 * (brief.expiration + 2) - Date.now()));
      await write(target, 'tidy', {
        tidy_cert_store: true,
        tidy_revoked_certs: true,
        tidy_revoked_cert_issuer_associations: true,
        safety_buffer: '1s',
      });
      await tidied(target, mount);
      await expectLists(target, hex(good));
    },
  };
}

async function tidied(site: Site, mount: string): Promise<void> {
  const state = async () => (await site.read(`${mount}/tidy-status`)).state;
  for (let polls = 0; polls < POLLS_MAX && /Running|Inactive/.test(await state()); polls++) await sleep(100);
  assert.equal(await state(), 'Finished');
}

async function completedOrder(source: Site, { t }: Context): Promise<Checks> {
  const mount = 'own-pki-acme';
  const { write, read, fill } = await mountEngine(source, mount, 'pki');
  await source.must('POST', `sys/mounts/${mount}/tune`, {
    allowed_response_headers: ['Replay-Nonce', 'Location', 'Link'],
  });
  let proof = '';
  const dns = createSocket('udp4', (query, { port, address }) =>
    dns.send(txtAnswer(query, proof), port, address),
  );
  await new Promise<void>((resolve) => dns.bind(0, '127.0.0.1', resolve));
  t.after(async () => void dns.close());
  await write(source, 'root/generate/internal', { ...EC, common_name: 'ACME', ttl: '9000h' });
  await fill({
    'config/cluster': { path: mountUrl(mount) },
    'config/acme': { enabled: true, dns_resolver: `127.0.0.1:${dns.address().port}` },
  });
  const [client, blocked] = [acmeClient(mount), acmeClient(mount)];
  const register = async (one: typeof client) =>
    (await one.register(source, await write(source, 'acme/new-eab'))).headers['location'];
  const account = await register(client);
  await write(
    source,
    `acme/mgmt/account/keyid/${String(await register(blocked))
      .split('/')
      .at(-1)}`,
    { status: 'revoked' },
  );
  const send = (site: Site, url: unknown, payload?: object) =>
    client.send(site, String(url).replace(/.*\/acme\//, ''), payload);
  const identifiers = [{ type: 'dns', value: '*.example.com' }];
  const { csr } = await write(source, 'intermediate/generate/internal', {
    ...EC,
    common_name: '*.example.com',
    format: 'der',
  });
  async function order(site: Site): Promise<string> {
    const { json, headers } = await send(site, 'new-order', { identifiers });
    const [challenge] = (await send(site, json.authorizations[0])).json.challenges;
    proof = createHash('sha256').update(`${challenge.token}.${client.thumbprint}`).digest('base64url');
    await send(site, challenge.url, {});
    for (
      let polls = 0;
      polls < POLLS_MAX && (await send(site, json.authorizations[0])).json.status === 'pending';
      polls++
    )
      await sleep(100);
    const finalized = await send(site, json.finalize, {
      csr: Buffer.from(csr, 'base64').toString('base64url'),
    });
    assert.equal(finalized.status, 200, finalized.text);
    return String(headers['location']);
  }
  const url = await order(source);
  const fetched = async (site: Site) =>
    new X509Certificate((await send(site, (await send(site, url)).json.certificate)).text);
  const certificate = await fetched(source);
  return {
    async 'after a tidy, an ACME account fetches and revokes its certificate, and gets another'(target) {
      await write(target, 'tidy', { tidy_acme: true });
      await tidied(target, mount);
      assert.deepEqual((await fetched(target)).raw, certificate.raw);
      const revoked = await send(target, 'revoke-cert', {
        certificate: certificate.raw.toString('base64url'),
      });
      assert.equal(revoked.status, 200, revoked.text);
      assert.ok(
        (await read(target, `cert/${certificate.serialNumber.replace(/..(?!$)/g, '$&:')}`)).revocation_time >
          0,
      );
      await order(target);
    },
    async 'an ACME account is found by its key, and a revoked one stays revoked'(target) {
      assert.equal(
        (await client.register(target, await write(target, 'acme/new-eab'))).headers['location'],
        account,
      );
      assert.match((await blocked.send(target, 'new-order', { identifiers })).text, /revoked/);
    },
  };
}

/** RFC 1035, 4.1: the header, the question of `query`, and one TXT record for its name. */
function txtAnswer(query: Buffer, text: string): Buffer {
  return Buffer.concat([
    query.subarray(0, 2),
    Buffer.from('85800001000100000000', 'hex'),
    query.subarray(12, query.indexOf(0, 12) + 5),
    Buffer.from('c00c0010000100000000', 'hex'),
    Buffer.from([0, text.length + 1, text.length]),
    Buffer.from(text),
  ]);
}
