/** PKI: issuers, roles, certificates, CRLs, settings and ACME. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import type { AnyJson } from '../../../../tools/cluster/api.ts';
import type { Site } from '../../../../tools/cluster/builder.ts';
import { acmeClient, mountUrl } from '../acme-client.ts';
import type { Area } from '../area.ts';
import { mountEngine, revoke } from '../engine.ts';

const MOUNT_URL = mountUrl('pki');
const URLS = {
  issuing_certificates: '{{cluster_aia_path}}/ca',
  crl_distribution_points: `${MOUNT_URL}/crl`,
  delta_crl_distribution_points: `${MOUNT_URL}/crl/delta`,
  ocsp_servers: `${MOUNT_URL}/ocsp`,
};
const ROLE = {
  issuer_ref: 'root',
  ttl: '1h',
  max_ttl: '2h',
  not_after: '2040-01-01T00:00:00Z',
  not_after_bound: 'ttl-limited',
  not_before_duration: 90,
  allowed_domains: 'a.example,*.b.example',
  allowed_domains_template: true,
  allow_bare_domains: true,
  allow_subdomains: true,
  allow_glob_domains: true,
  allow_wildcard_certificates: false,
  allow_localhost: false,
  allow_any_name: true,
  enforce_hostnames: false,
  allow_ip_sans: false,
  allowed_ip_sans_cidr: '10.128.0.0/9,2001:db8::/33',
  allowed_uri_sans: 'spiffe://a/*',
  allowed_uri_sans_template: true,
  allowed_other_sans: '1.2.3;UTF8:*',
  allowed_serial_numbers: 'a*',
  serial_number_source: 'json',
  allowed_user_ids: 'ann',
  require_cn: false,
  cn_validations: 'email',
  use_csr_common_name: false,
  use_csr_sans: false,
  key_bits: 3072,
  signature_bits: 384,
  use_pss: true,
  server_flag: false,
  client_flag: false,
  code_signing_flag: true,
  email_protection_flag: true,
  key_usage: 'DigitalSignature',
  ext_key_usage: 'TimeStamping',
  ext_key_usage_oids: '1.2.4',
  policy_identifiers: '[{"oid":"1.2.5","notice":"a, b"}]',
  basic_constraints_valid_for_non_ca: true,
  organization: ['Example, Inc.'],
  ou: 'ops',
  country: 'DE',
  province: 'HE',
  locality: 'Frankfurt',
  street_address: 'Zeil 1',
  postal_code: '60313',
  no_store: true,
  no_store_metadata: true,
};
const SETTINGS = {
  'config/cluster': { path: MOUNT_URL, aia_path: MOUNT_URL },
  'config/urls': { ...URLS, enable_templating: true },
  'config/crl': {
    expiry: '100h',
    auto_rebuild: true,
    auto_rebuild_grace_period: '5h',
    enable_delta: true,
    delta_rebuild_interval: '20m',
    max_crl_entries: 5000,
    ocsp_disable: true,
    ocsp_expiry: '1h',
  },
  'config/auto-tidy': {
    enabled: true,
    interval_duration: '30h',
    tidy_cert_store: true,
    tidy_revoked_certs: true,
    tidy_revoked_cert_issuer_associations: true,
    tidy_expired_issuers: true,
    tidy_acme: true,
    tidy_move_legacy_ca_bundle: true,
    safety_buffer: '80h',
    issuer_safety_buffer: '90h',
    acme_account_safety_buffer: '100h',
    revocation_queue_safety_buffer: '110h',
    pause_duration: '250ms',
    min_startup_backoff_duration: '20m',
    max_startup_backoff_duration: '30m',
    maintain_stored_certificate_counts: true,
    publish_stored_certificate_count_metrics: true,
  },
  'config/acme': {
    enabled: true,
    eab_policy: 'always-required',
    default_directory_policy: 'role:web',
    allowed_roles: 'web',
    allowed_issuers: 'root',
    allow_role_ext_key_usage: true,
    dns_resolver: '127.0.0.1:9',
    challenge_permitted_ip_ranges: '127.0.0.0/8',
    challenge_excluded_ip_ranges: '127.9.0.0/16',
    max_ttl: '48h',
  },
};

/** Holdfast does not show these. The first is Vault's, the others are OpenBao's. */
const NOT_SHOWN = ['page_size', 'revoked_safety_buffer', 'not_before_bound'];

/** What only Holdfast and the other product have. `export-areas/own-pki.ts` covers these fields. */
const LACKING: Readonly<Record<string, readonly string[]>> = {
  'vault-2.0.1': ['not_after_bound', 'allowed_ip_sans_cidr', 'no_store_metadata'],
  openbao: [
    'serial_number_source',
    'no_store_metadata',
    'max_crl_entries',
    'authority_key_id',
    'challenge_permitted_ip_ranges',
    'challenge_excluded_ip_ranges',
    'revocation_queue_safety_buffer',
    'min_startup_backoff_duration',
    'max_startup_backoff_duration',
  ],
};

const pki: Area = async (source, { name, exported }) => {
  const lacking = exported?.origin === 'holdfast' ? (LACKING[name] ?? []) : [];
  const without = (body: object, names: readonly string[]) =>
    Object.fromEntries(Object.entries(body).filter(([field]) => !names.includes(field)));
  const lackingInAcme = lacking.includes('max_crl_entries') ? [...lacking, 'max_ttl'] : [];
  const notShown = [...NOT_SHOWN, ...lacking, ...lackingInAcme];
  const { write, read, fill, sameReads, refuses } = await mountEngine(source, 'pki', 'pki');
  const plain = await mountEngine(source, 'pki-plain', 'pki');
  await source.must('POST', 'sys/mounts/pki/tune', {
    allowed_response_headers: ['Replay-Nonce', 'Location', 'Link'],
  });
  await plain.write(source, 'root/generate/internal', { common_name: 'Plain' });
  const plainPaths = await plain.fill(
    Object.fromEntries([...Object.keys(SETTINGS), 'roles/plain'].map((path) => [path, {}])),
  );

  const newRoot = (issuer_name: string, key_type: string) =>
    write(source, 'root/generate/internal', {
      common_name: issuer_name,
      issuer_name,
      key_name: issuer_name,
      key_type,
      ttl: '9000h',
    });
  await newRoot('other', 'ed25519');
  const root = await newRoot('root', 'ec');
  const { csr } = await write(source, 'intermediate/generate/internal', {
    common_name: 'Issuing',
    key_type: 'ec',
  });
  const signed = await write(source, 'issuer/root/sign-intermediate', { csr, ttl: '100h' });
  const [child] = (await write(source, 'intermediate/set-signed', { certificate: signed.certificate }))
    .imported_issuers;
  const paths = await fill({
    'config/issuers': { default: 'root', default_follows_latest_issuer: true },
    'config/keys': { default: 'root' },
    'roles/full': without(ROLE, lacking),
    'roles/web': {
      allowed_domains: 'example.com',
      allow_subdomains: true,
      key_type: 'ec',
      ttl: '1h',
      generate_lease: true,
    },
    ...SETTINGS,
    'config/acme': without(SETTINGS['config/acme'], lackingInAcme),
    [`issuer/${child}`]: {
      ...URLS,
      enable_aia_url_templating: true,
      issuer_name: 'child',
      leaf_not_after_behavior: name === 'openbao' ? 'permit' : 'always_enforce_err',
      usage: 'issuing-certificates,crl-signing',
      manual_chain: 'self,root,other',
      revocation_signature_algorithm: 'ECDSAWithSHA384',
    },
    'issuer/other': { issuer_name: 'other', leaf_not_after_behavior: 'truncate', usage: 'ocsp-signing' },
  });
  const issue = (site: Site) => site.must('POST', 'pki/issue/web', { common_name: 'a.example.com' });
  const [good, bad] = [await issue(source), await issue(source)];
  await write(source, 'revoke', { serial_number: bad.data.serial_number });
  await write(source, 'issuer/child/revoke');
  async function crlOf(site: Site, path = 'crl') {
    const text = execFileSync('openssl', ['crl', '-noout', '-text'], {
      input: (await read(site, `issuer/root/${path}`)).crl,
      encoding: 'utf8',
    });
    return {
      number: Number(/CRL Number: *\n\s*(\w+)/.exec(text)?.[1]),
      lists: ({ serial_number }: AnyJson) => text.includes(serial_number.replaceAll(':', '').toUpperCase()),
    };
  }
  const lastNumber = Math.max((await crlOf(source)).number, (await crlOf(source, 'crl/delta')).number);

  const [spentKey, unusedKey] = [await write(source, 'acme/new-eab'), await write(source, 'acme/new-eab')];
  const client = acmeClient('pki');
  const account = await client.register(source, spentKey);
  assert.equal(account.status, 201, account.text);
  const order = { identifiers: [{ type: 'dns', value: 'b.example.com' }] };
  assert.equal((await client.send(source, 'new-order', order)).status, 201);

  return {
    'default settings read the same': await plain.sameReads([...plainPaths, 'issuer/default'], notShown),
    'settings, issuers and certificates read the same': await sameReads(
      [
        ...paths,
        'issuer/root',
        'key/root',
        ...['issuers', 'keys', 'certs', 'certs/revoked', 'eab'].map((path) => `${path}?list=true`),
        ...[good.data, bad.data, signed].map(({ serial_number }) => `cert/${serial_number}`),
      ],
      notShown,
    ),
    async 'the root signs, and a revoked issuer does not'(target) {
      assert.ok(
        new X509Certificate((await issue(target)).data.certificate).verify(
          new X509Certificate(root.certificate).publicKey,
        ),
      );
      await refuses(target, 'issuer/child/issue/web', { common_name: 'a.example.com' }, /usage/);
    },
    async 'the CRL continues, and the end of a lease adds to it'(target) {
      const crl = await crlOf(target);
      assert.ok(crl.number > lastNumber);
      assert.deepEqual([good.data, bad.data, signed].map(crl.lists), [false, true, true]);
      await revoke(target, good);
      await read(target, 'crl/rotate');
      assert.ok((await crlOf(target)).lists(good.data));
    },
    async 'an ACME account orders, and only an unused EAB key admits another'(target) {
      assert.equal((await client.send(target, 'new-order', order)).status, 201);
      assert.match(
        (await acmeClient('pki').register(target, spentKey)).text,
        exported ? /failed to verify eab/ : /used up/,
      );
      assert.equal((await acmeClient('pki').register(target, unusedKey)).status, 201);
    },
  };
};
export default pki;
