/** Certificate logins respond as OpenBao's do, except for a list of differences, each with its reason. */
import { test } from 'node:test';
import { certify, chainPem, revocationList, SERVER } from '@holdfast/core/base/x509/testing/authority';
import { BLAME, type Compared, compareResponses } from './beside.ts';

const PLAINER = 'the sentence names the cause instead of the program that read it';
const VAULT = 'the sentence is that of Vault, which OpenBao changed';
const SAID = 'OpenBao answers with an empty success and renews nothing';

const line = (path: string, body: object) => `POST auth/cert/${path} ${JSON.stringify(body)}`;

test('roles, CRLs and logins get the same responses as in OpenBao', async (t) => {
  const root = await certify('CN=Root', { authority: {} });
  const middle = await certify('CN=Middle', { issuer: root, authority: { pathLength: 0 } });
  const names = { dns: ['web.example'], emails: ['a@web.example'], uris: ['spiffe://web/a'] };
  const web = await certify('CN=web,OU=ops,OU=dev', { issuer: middle, ...names });
  const below = await certify('CN=below', { issuer: middle, authority: {} });
  const deep = await certify('CN=deep', { issuer: below });
  const single = await certify('CN=single');
  const stranger = await certify('CN=single');
  const server = await certify('CN=server', { issuer: root, usages: [SERVER] });
  const other = await certify('CN=other', { issuer: root });
  const nameless = await certify('O=nobody', { issuer: root });
  const shows = (holder: typeof root, ...above: readonly (typeof root)[]) => ({
    cert: chainPem(holder, ...above),
    key: holder.keyPem,
  });
  const login = (who: string, body: object = {}) => `shows:${who} as: ${line('login', body)}`;
  const limited = ['allowed_names', 'allowed_common_names', 'allowed_dns_sans', 'allowed_email_sans'];
  const filters = [...limited, 'allowed_uri_sans', 'allowed_organizational_units'].flatMap((field) =>
    ['*', 'web', 'dev', '*.example', 'spiffe://*'].flatMap((value) => [
      line('certs/root', { [field]: value }),
      login('web'),
      line('certs/root', { [field]: '' }),
    ]),
  );
  const requests: readonly Compared[] = [
    'POST sys/auth/cert {"type":"cert"}',
    'GET auth/cert/config',
    [line('config', { ocsp_cache_size: 1 }), VAULT],
    login('web'),
    [`as: ${line('login', {})}`, VAULT],
    line('certs/x', {}),
    line('certs/x', { certificate: 'x' }),
    line('certs/x', { certificate: server.pem }),
    line('certs/Root', { certificate: root.pem, token_policies: 'a,b', ttl: '1h', max_ttl: '2h' }),
    'GET auth/cert/certs/root',
    'LIST auth/cert/certs',
    'LIST auth/cert/crls',
    'GET auth/cert/certs/none',
    `token=auth.client_token ${login('web')}`,
    'as:$token GET auth/token/lookup-self',
    'shows:web as:$token POST auth/token/renew-self {}',
    'shows:single as:$token POST auth/token/renew-self {}',
    ['shows:other as:$token POST auth/token/renew-self {}', BLAME],
    ['as:$token POST auth/token/renew-self {}', VAULT],
    login('web', { name: 'ROOT' }),
    login('web', { name: 'none' }),
    login('short'),
    [login('deep'), BLAME],
    login('single'),
    [login('server'), BLAME],
    [login('nameless'), PLAINER],
    ...filters,
    line('crls/a', { crl: (await revocationList(middle, [web])).pem }),
    'GET auth/cert/crls/A',
    'LIST auth/cert/crls',
    login('web'),
    'DELETE auth/cert/crls/a',
    login('web'),
    [line('crls/a', { crl: 'x' }), PLAINER],
    line('crls/a', {}),
    line('crls/a', { url: '' }),
    'GET auth/cert/crls/a',
    'DELETE auth/cert/crls/a',
    line('certs/root', { token_policies: 'z,C,a' }),
    'GET auth/cert/certs/root',
    login('web'),
    ['shows:web as:$token POST auth/token/renew-self {}', BLAME],
    line('config', { disable_binding: true, enable_identity_alias_metadata: true }),
    line('certs/root', { token_policies: 'a,b' }),
    'as:$token POST auth/token/renew-self {}',
    'DELETE auth/cert/certs/root',
    ['as:$token POST auth/token/renew-self {}', SAID],
    line('certs/one', { certificate: single.pem, display_name: 'me', token_type: 'batch' }),
    login('single'),
    login('stranger'),
    line('certs/one', { token_bound_cidrs: '192.0.2.1' }),
    login('single'),
    line('certs/one', { token_ttl: '9000h', token_bound_cidrs: '' }),
    line('certs/one', { token_ttl: '2h', token_max_ttl: '1h' }),
    'DELETE sys/auth/cert',
  ];
  await compareResponses(
    t,
    requests,
    {
      web: shows(web, middle),
      short: shows(web),
      deep: shows(deep, below, middle),
      single: shows(single),
      stranger: shows(stranger),
      server: shows(server),
      other: shows(other),
      nameless: shows(nameless),
    },
    ['allowed_organizations'],
  );
});
