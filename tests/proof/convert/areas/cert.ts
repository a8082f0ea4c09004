import assert from 'node:assert/strict';
import {
  certify,
  responder,
  revocationList,
  type TestCertificate,
} from '@holdfast/core/base/x509/testing/authority';
import { serveOutside } from '../../../acceptance/outside.ts';
import type { Area } from '../area.ts';
import { authMount, dropped, each, isNewToOpenBao, oldTokenFields, TOKEN_FIELDS } from '../auth-mount.ts';

const showing = ({ pem, keyPem }: TestCertificate) => ({ shows: { cert: pem, key: keyPem } });

/** Vault and OpenBao leave the slashes in the base64 of a request unescaped. */
function responderAt(url: string, issuer: TestCertificate) {
  const plain = responder(issuer, Date.now);
  const answer: typeof plain.answer = (question) =>
    plain.answer({ ...question, url: `${url}/${question.url.slice(url.length + 1).replaceAll('/', '%2F')}` });
  return { ...plain, url, answer };
}

const cert: Area = async (source, context) => {
  const { t } = context;
  const root = await certify('CN=Root', { authority: {} });
  const names = { dns: ['web.test'], emails: ['web@shop.test'], uris: ['spiffe://shop/web'] };
  const extensions = { '1.2.3.4': Buffer.from('\x0c\x04blue') };
  const issue = (name: string) => certify(`CN=${name},OU=ops,O=shop`, { issuer: root, ...names, extensions });
  const [web, other, listed, fetched] = [
    await issue('web'),
    await issue('other'),
    await issue('listed'),
    await issue('fetched'),
  ];
  const { der } = await revocationList(root, [fetched], Date.now() + 86_400_000);
  let fetches = 0;
  async function answer() {
    fetches++;
    return { status: 200, headers: {}, body: der };
  }
  const { server: publisher } = await serveOutside(t, (url) => ({ url, answer }), 'http');
  const { server: ocsp } = await serveOutside(t, (url) => responderAt(url, root), 'http');
  ocsp.statuses.set(web.serial, 'good');

  const [mount, unbound] = [
    await authMount(source, 'cert', 'cert-area'),
    await authMount(source, 'cert', 'cert-unbound'),
  ];
  await mount.write('config', {});
  await mount.writeAll(
    'certs/Full',
    {
      ...TOKEN_FIELDS,
      certificate: root.pem,
      display_name: 'Shown',
      allowed_names: 'w*',
      allowed_common_names: 'web',
      allowed_dns_sans: names.dns,
      allowed_email_sans: names.emails,
      allowed_uri_sans: names.uris,
      allowed_organizations: isNewToOpenBao(context) ? [] : 'shop',
      allowed_organizational_units: ['ops', 'Sales, East'],
      required_extensions: '1.2.3.4:bl*',
      allowed_metadata_extensions: '1.2.3.4',

      ocsp_ca_certificates: root.pem,
      ocsp_servers_override: ocsp.url,
      ocsp_fail_open: true,
      ocsp_query_all_servers: true,
      ocsp_this_update_max_age: isNewToOpenBao(context) ? 0 : 86_400,
      ocsp_max_retries: 0,
    },
    ['lease', 'ocsp_enabled'],
  );
  await mount.write('certs/plain', { certificate: root.pem });
  await mount.write('certs/nobody', { certificate: root.pem, allowed_common_names: [''] });
  await mount.write('crls/Listed', { crl: (await revocationList(root, [listed])).pem });
  await mount.write('crls/fetched', { url: publisher.url });
  await unbound.writeAll('config', {
    disable_binding: true,
    enable_identity_alias_metadata: true,
    enable_metadata_on_failures: true,
    ocsp_cache_size: 50,
    role_cache_size: 60,
  });
  await unbound.write('certs/old', {
    ...oldTokenFields('policies', 'ttl', 'max_ttl', 'period', 'bound_cidrs'),
    certificate: root.pem,
  });
  const full = await mount.login({ name: 'full' }, 'login', showing(web));
  const plain = await mount.login({ name: 'plain' }, 'login', showing(other));
  const old = await unbound.login({}, 'login', showing(web));
  // Only the target asks the responder.
  await mount.write('certs/Full', { ocsp_enabled: true });
  fetches = 0;
  // OpenBao renews a token only with the certificate of its login, which Holdfast does not store.
  const isRenewed = !(context.exported && context.name === 'openbao');
  return {
    'roles and CRLs read the same': each(
      await mount.sameReads([], dropped(context, 'ocsp_max_retries')),
      await unbound.sameReads(
        [],
        ['enable_metadata_on_failures', ...dropped(context, 'ocsp_max_retries', 'role_cache_size')],
      ),
    ),
    async 'clients carry on, and the responder is asked'(target) {
      const bound = [full, plain].map((login) =>
        isRenewed ? login.carriesOn : login.logsInAgain(/not renewable/),
      );
      await each(...bound, old.carriesOn)(target);
      assert.notEqual(ocsp.asked.length, 0);
    },
    async 'a renewal needs the same certificate, unless binding is disabled'(target) {
      assert.match(
        (await plain.renew(target, showing(web))).text,
        isRenewed ? /not matching client identity/ : /not renewable/,
      );
      assert.equal((await old.renew(target, {})).status, 200);
    },
    async 'revocations and constraints hold, without a fetch'(target) {
      for (const [name, holder] of [
        ['plain', listed],
        ['plain', fetched],
        ['full', other],
        ['nobody', web],
      ] as const)
        assert.match(
          (await mount.tryLogin(target, { name }, 'login', showing(holder))).text,
          /all constraints/,
        );
      assert.equal(fetches, 0);
    },
  };
};

export default cert;
