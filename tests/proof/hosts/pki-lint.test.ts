/** OpenSSL trusts the certificates, CRLs and OCSP responses of each type of key, and pkilint finds no error in them. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { startSite } from '../../../tools/cluster/builder.ts';
import { needPkilint, needPrograms } from '../../../tools/need.ts';
import { scratchFolder } from '../../../tools/scratch-folder.ts';

/** One process for all files: pkilint takes seconds to load. */
const LINT = `
from glob import glob
from pkilint.bin import lint_crl, lint_ocsp_response, lint_pkix_cert
kinds = (('crt', lint_pkix_cert, []), ('crl', lint_crl, ['-t', 'CRL', '-p', 'PKIX']), ('ocsp', lint_ocsp_response, []))
for ending, linter, more in kinds:
    for file in glob('*/*.' + ending):
        print(file if linter.main(['lint', '-s', 'ERROR', *more, file]) else 'clean')
`;

const KEYS = {
  rsa: { key_type: 'rsa' },
  pss: { key_type: 'rsa', use_pss: true, signature_bits: 384 },
  p256: { key_type: 'ec' },
  p521: { key_type: 'ec', key_bits: 521 },
  ed25519: { key_type: 'ed25519' },
};

const ROLE = {
  allow_any_name: true,
  require_cn: false,
  ttl: '1h',
  allowed_uri_sans: '*',
  policy_identifiers: '[{"oid":"1.3.6.1.4.1.32473.1","cps":"https://example.com/cps","notice":"Für Tests"}]',
};

test('the responses of each type of key pass OpenSSL and pkilint', async (t) => {
  needPrograms('openssl', 'curl');
  const site = await startSite(t, 'lint');
  const all = scratchFolder(t, 'holdfast-lint-');
  for (const [mount, key] of Object.entries(KEYS)) {
    const cwd = mkdtempSync(join(all, mount));
    const run = (line: string) => spawnSync('sh', ['-c', `${line} 2>&1`], { cwd, encoding: 'utf8' }).stdout;
    const curl = (path: string, more: string) =>
      run(
        `curl -s --noproxy '*' --cacert ${site.node.tls.caFile} ${more} ${site.node.address}/v1/${mount}/${path}`,
      );
    const post = async (path: string, body: object, file?: string) => {
      const { data } = await site.must('POST', `${mount}/${path}`, body);
      if (file) writeFileSync(join(cwd, file), data.certificate);
      return data;
    };
    await site.must('POST', `sys/mounts/${mount}`, { type: 'pki' });
    await post(
      'root/generate/internal',
      {
        ...key,
        common_name: 'Root CA',
        country: 'DE',
        ou: 'Zürich',
        not_after: '2060-01-01T00:00:00Z',
      },
      'root.crt',
    );
    await post('config/urls', {
      issuing_certificates: 'http://example.com/ca',
      crl_distribution_points: 'http://example.com/crl',
      delta_crl_distribution_points: 'http://example.com/delta',
      ocsp_servers: 'http://example.com/ocsp',
    });
    const { csr } = await post('intermediate/generate/internal', { ...key, common_name: 'Issuing CA' });
    const { certificate } = await post(
      'root/sign-intermediate',
      {
        ...key,
        csr,
        max_path_length: 0,
        permitted_dns_domains: 'example.com',
        permitted_ip_ranges: '10.0.0.0/9,fd00::/8',
      },
      'ca.crt',
    );
    await post('config/issuers', {
      default: (await post('intermediate/set-signed', { certificate })).imported_issuers[0],
    });
    await post('roles/web', { ...key, ...ROLE });
    await post(
      'issue/web',
      {
        alt_names: 'a.example.com,me@example.com',
        ip_sans: '10.0.0.1,fd00::1',
        uri_sans: 'https://example.com/a',
      },
      'good.crt',
    );
    await post('roles/web', { ...key, ...ROLE, use_csr_common_name: false, use_csr_sans: false });
    await post('issuer/default', { disable_name_constraint_checks: true });
    await post('sign/web', { csr, common_name: 'a.example.com', ip_sans: '10.128.0.1' }, 'foreign.crt');
    await post('revoke', {
      serial_number: (await post('sign/web', { csr, common_name: 'b.example.com' }, 'bad.crt')).serial_number,
    });
    await post('config/crl', { auto_rebuild: true, enable_delta: true });
    await site.must('GET', `${mount}/crl/rotate`);
    await post('revoke', {
      serial_number: (await post('sign/web', { csr, common_name: 'c.example.com' }, 'late.pem'))
        .serial_number,
    });
    await site.must('GET', `${mount}/crl/rotate-delta`);
    curl('crl/pem', '-o complete.crl');
    curl('crl/delta', '-o delta.crl');
    const verify = (words: string) =>
      run(
        `openssl verify -x509_strict -CAfile root.crt -untrusted ca.crt -crl_check -CRLfile complete.crl ${words}`,
      );
    assert.match(verify('late.pem'), /: OK/);
    assert.match(verify('-use_deltas -CRLfile delta.crl late.pem'), /certificate revoked/);
    assert.match(verify('good.crt'), /: OK/);
    assert.match(verify('bad.crt'), /certificate revoked/);
    assert.match(verify('foreign.crt'), /permitted subtree violation/);

    const asked = '-issuer ca.crt -cert good.crt -sha256 -cert bad.crt';
    run(`openssl ocsp ${asked} -reqout request`);
    curl('ocsp', '-H content-type:application/ocsp-request --data-binary @request -o post.ocsp');
    curl(`ocsp/${encodeURIComponent(readFileSync(join(cwd, 'request'), 'base64'))}`, '-o get.ocsp');
    assert.equal(run('openssl ocsp -reqin request -respin post.ocsp -VAfile ca.crt'), 'Response verify OK\n');
    assert.match(
      run(`openssl ocsp ${asked} -no_nonce -respin get.ocsp -VAfile ca.crt`),
      /verify OK.*good.crt: good.*bad.crt: revoked/s,
    );
  }
  const { stdout, stderr } = spawnSync('python3', ['-c', LINT], {
    cwd: all,
    encoding: 'utf8',
    env: { ...process.env, PYTHONPATH: needPkilint() },
  });
  assert.deepEqual(
    stdout.split(/\n+/).filter(Boolean),
    Array(9 * Object.keys(KEYS).length).fill('clean'),
    stdout + stderr,
  );
});
