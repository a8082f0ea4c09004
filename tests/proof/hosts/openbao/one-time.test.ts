/** The SSH and TOTP engines respond as OpenBao's do, except where OpenBao has diverged from Vault. */
import { test } from 'node:test';
import { BLAME, type Compared, compareResponses } from './beside.ts';

const ISSUERS = 'OpenBao tells of its issuers here; clients of Vault know the shorter answer';
const KEY = '"key":"GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ"';
const sign = (role: string, more: string) =>
  `POST ssh/sign/${role} {"public_key":"ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAI${'A'.repeat(43)}",${more}}`;

const PASSWORDS: readonly Compared[] = [
  'POST sys/mounts/ssh {"type":"ssh"}',
  'LIST ssh/roles',
  'GET ssh/roles/none',
  'GET ssh/config/zeroaddress',
  ...['', 'otp', 'ca', 'dynamic', 'other'].map((type) => `POST ssh/roles/a {"key_type":"${type}"}`),
  ['POST ssh/roles/a {"key_type":"otp","default_user":"u","cidr_list":"wrong"}', BLAME],
  'POST ssh/roles/A@b {"key_type":"OTP","default_user":"u","allowed_users":"v, w","cidr_list":"10.0.0.0/8","exclude_cidr_list":"10.1.0.0/16"}',
  'GET ssh/roles/A@b',
  'LIST ssh/roles',
  ...['', 'wrong', '10.0.0.0/8', '11.0.0.1', '10.1.0.1', '10.0.0.1'].map(
    (ip) => `POST ssh/creds/A@b {"ip":"${ip}"}`,
  ),
  'POST ssh/creds/none {"ip":"10.0.0.1"}',
  'POST ssh/creds/A@b {"ip":"10.0.0.1","username":"x"}',
  'otp=data.key POST ssh/creds/A@b {"ip":"10.0.0.1","username":"w"}',
  ...['$otp', '$otp', '', 'verify-echo-request'].map((otp) => `as: POST ssh/verify {"otp":"${otp}"}`),
  ...['', '10.0.0.1', '11.0.0.1'].map((ip) => `POST ssh/lookup {"ip":"${ip}"}`),
  ...['', 'none', 'A@b'].map((roles) => `POST ssh/config/zeroaddress {"roles":"${roles}"}`),
  'POST ssh/creds/A@b {"ip":"11.0.0.1"}',
  'POST ssh/lookup {"ip":"11.0.0.1"}',
  'DELETE ssh/roles/A@b',
  'GET ssh/config/zeroaddress',
  'DELETE ssh/config/zeroaddress',
  'DELETE ssh/tidy/dynamic-keys',
];

const CERTIFICATES: readonly Compared[] = [
  ['GET ssh/config/ca', ISSUERS],
  'GET ssh/config/issuers',
  'LIST ssh/issuers',
  'POST ssh/config/ca {"generate_signing_key":false}',
  'POST ssh/config/ca {"public_key":"x"}',
  'POST ssh/config/ca {"generate_signing_key":true,"public_key":"x"}',
  ...['one', 'one', 'default'].map((name) => `POST ssh/issuers/import/${name} {"key_type":"ed25519"}`),
  'LIST ssh/issuers',
  'GET ssh/issuer/default',
  'GET ssh/issuer/none',
  'as: GET ssh/issuer/one/public_key',
  'GET ssh/config/issuers',
  'POST ssh/issuer/one {"issuer_name":"first"}',
  'DELETE ssh/issuer/none',
  'POST ssh/roles/r {"key_type":"ca","allow_user_certificates":true,"ttl":"2h","max_ttl":"1h"}',
  'POST ssh/roles/r {"key_type":"ca","allow_user_certificates":true,"allowed_users":"u,v","default_user":"u","max_ttl":"1h","allowed_extensions":"permit-pty","allowed_critical_options":"force-command","default_extensions":[{"permit-pty":""}],"allowed_user_key_lengths":{"rsa":"2048,4096","ed25519":0},"issuer_ref":"first","key_id_format":"{{role_name}}-{{public_key_hash}}","allow_commas_in_identity_templates":false}',
  'GET ssh/roles/r',
  'POST ssh/sign/r {}',
  sign('none', '"ttl":0'),
  ...[
    '"ttl":"1h"',
    '"ttl":"2h"',
    '"key_id":"x"',
    '"cert_type":"host"',
    '"cert_type":"x"',
    '"valid_principals":"u,x"',
    '"extensions":{"x":""}',
    '"critical_options":{"x":""}',
  ].map((more) => sign('r', more)),
  'POST ssh/issue/r {"key_type":"ed25519"}',
  'POST ssh/issue/r {"key_bits":2048}',
  'POST ssh/issue/none {}',
  'POST ssh/roles/r {"key_type":"ca","allow_user_certificates":true,"allowed_user_key_lengths":{"ec":[256]}}',
  sign('r', '"ttl":0'),
  ['DELETE ssh/config/ca', ISSUERS],
];

const CODES: readonly Compared[] = [
  'POST sys/mounts/totp {"type":"totp"}',
  'LIST totp/keys',
  'GET totp/keys/a',
  'GET totp/code/a',
  'POST totp/keys/a {}',
  'POST totp/keys/a {"key":"AB1"}',
  ...[
    '"digits":7',
    '"algorithm":"MD5"',
    '"period":0',
    '"skew":2',
    '"qr_size":-1',
    '"key_size":0',
    '"generate":true',
    '"period":"1h"',
  ].map((more) => `POST totp/keys/a {${KEY},${more}}`),
  'GET totp/keys/a',
  ['code=data.code GET totp/code/a', 'OpenBao adds the times of the code'],
  ...['', '$code', '$code', '00000x'].map((code) => `POST totp/code/a {"code":"${code}"}`),
  ['POST totp/code/a {"code":"1"}', 'OpenBao refuses a code of a wrong length; Vault 1.18 calls it invalid'],
  'POST totp/keys/b {"generate":true}',
  'POST totp/keys/b {"generate":true,"account_name":"a"}',
  ...['"exported":false', '"qr_size":0', '"digits":8'].map(
    (more) => `POST totp/keys/b {"generate":true,"account_name":"a@b.c","issuer":"My Shop",${more}}`,
  ),
  ...['Shop:me%20too?digits=8&period=60&algorithm=SHA512', 'me?issuer=My+Shop', '?image=none'].flatMap(
    (rest) => [`POST totp/keys/c {"url":"otpauth://totp/${rest}&secret=mzxw6"}`, 'GET totp/keys/c'],
  ),
  'DELETE totp/keys/b',
  'LIST totp/keys',
];

test('SSH and TOTP answer as in OpenBao', (t) =>
  compareResponses(t, [...PASSWORDS, ...CERTIFICATES, ...CODES]));
