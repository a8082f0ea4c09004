/** What only Holdfast stores or reads in its auth methods, and the restrictions that a target would ignore. */
import assert from 'node:assert/strict';
import { createPublicKey } from 'node:crypto';
import { signer } from '@holdfast/core/backends/auth/jose/testing/issuer';
import { REVIEWER, testApiServer } from '@holdfast/core/backends/auth/kubernetes/testing/api-server';
import { certify, type TestCertificate } from '@holdfast/core/base/x509/testing/authority';
import { nodeCrypto } from '@holdfast/server/crypto/node-crypto';
import type { Site } from '../../../../tools/cluster/builder.ts';
import { serveOutside } from '../../../acceptance/outside.ts';
import { type ExportArea, findingAt } from '../area.ts';
import { authMount } from '../auth-mount.ts';

const indented = (pem: string) => pem.replaceAll(/^/gm, '  ');
const showing = ({ pem, keyPem }: TestCertificate) => ({ shows: { cert: pem, key: keyPem } });
const inAnHour = () => ({ iat: Math.floor(Date.now() / 1000), exp: Math.floor(Date.now() / 1000) + 3600 });

type Request = (site: Site) => Promise<{ readonly status: number }>;

/** Sends `requests` to the source now, and returns a check that the target admits the same ones. */
async function sameDecisions(source: Site, requests: readonly Request[]) {
  async function decisions(site: Site) {
    const admitted: boolean[] = [];
    for (const request of requests) admitted.push((await request(site)).status === 200);
    return admitted;
  }
  const before = await decisions(source);
  assert.deepEqual(new Set(before), new Set([true, false]));
  return async (target: Site) => assert.deepEqual(await decisions(target), before);
}

const passwords: ExportArea = async (source, { name, exported }) => {
  const [users, roles] = [
    await authMount(source, 'userpass', 'own-userpass'),
    await authMount(source, 'approle', 'own-approle'),
  ];
  const secret = { password: 'secret' };
  await users.write('users/bound', { ...secret, token_strictly_bind_ip: true });
  await users.write('users/tagged', { ...secret, alias_metadata: { team: 'shop' } });
  const { accessor } = await source.read('sys/auth/own-userpass');
  await source.putPolicy(
    'own-auth',
    `path "{{identity.entity.aliases.${accessor}.custom_metadata.team}}/*" { capabilities = ["deny"] }`,
  );
  await roles.write('role/web', { role_id: 'web' });
  const { data } = await source.must('POST', roles.at('role/web/secret-id'), {});
  return {
    async 'a user whose restriction the target lacks is left out'(target) {
      const [kept, lost] = name === 'openbao' ? ['bound', 'tagged'] : ['tagged', 'bound'];
      assert.equal((await users.tryLogin(target, secret, `login/${lost}`)).status, 400);
      assert.match(findingAt(exported.report().losses, users.at(`users/${lost}`)), /not exported/);
      const { auth } = (await users.tryLogin(target, secret, `login/${kept}`)).json;
      const token = (await target.must('POST', 'auth/token/lookup', { token: auth.client_token })).data;
      const entity = await target.read(`identity/entity/id/${auth.entity_id}`);
      if (name === 'openbao') assert.deepEqual(token.bound_cidrs, ['127.0.0.1']);
      else assert.deepEqual(entity.aliases[0].custom_metadata, { team: 'shop' });
    },
    async 'the target goes on with a role and its secret IDs'(target) {
      const pair = { role_id: 'web', secret_id: data.secret_id };
      await target.must('POST', roles.at('role/WEB'), { token_ttl: 60 });
      await target.must('POST', roles.at('tidy/secret-id'), {});
      const added = (await target.must('POST', roles.at('role/web/secret-id'), {})).data;
      for (const secret_id of [added.secret_id, pair.secret_id])
        assert.equal((await roles.tryLogin(target, { ...pair, secret_id })).status, 200);
      const { secret_id_accessor } = data;
      await target.must('POST', roles.at('role/web/secret-id-accessor/destroy'), { secret_id_accessor });
      assert.equal((await roles.tryLogin(target, pair)).status, 400);
    },
  };
};

const certificates: ExportArea = async (source, { name, exported }) => {
  const mount = await authMount(source, 'cert', 'own-cert');
  const root = await certify('CN=Root', { authority: {} });
  const issue = (subject: string, color: string) =>
    certify(subject, {
      issuer: root,
      dns: [`${color}.test`],
      uris: [`spiffe://shop/${color}`],
      extensions: { '1.2.3.4': Buffer.from(`\x0c\x04${color}`) },
    });
  const [web, db] = [await issue('CN=web,OU=ops,O=shop', 'blue'), await issue('CN=db,OU=dev,O=bank', 'pink')];
  const ofVault = {
    organizations: { allowed_organizations: 'sh*' },
    hex: { required_extensions: 'hex:1.2.3.4:0c04626c7565' },
  };
  const ofBoth = {
    indented: { certificate: indented(root.pem) },
    encoded: { certificate: btoa(root.pem) },
    pinned: { certificate: web.pem },
    names: { allowed_names: 'p*.test' },
    uris: { allowed_uri_sans: 'spiffe://*/blue' },
    units: { allowed_organizational_units: 'd*' },
    extensions: { required_extensions: '1.2.3.4:p*' },
  };
  for (const [role, body] of Object.entries({ ...ofBoth, ...ofVault }))
    await mount.write(`certs/${role}`, { certificate: root.pem, ...body });
  const requests = Object.keys({ ...ofBoth, ...(name !== 'openbao' && ofVault) }).flatMap((role) =>
    [web, db].map((holder) => (site: Site) => mount.tryLogin(site, { name: role }, 'login', showing(holder))),
  );
  const { client_token: token } = (await mount.tryLogin(source, { name: 'pinned' }, 'login', showing(web)))
    .json.auth;
  exported.keep(token);
  return {
    'certificates get the same decisions': await sameDecisions(source, requests),
    async 'the token of a pinned certificate is renewed'(target) {
      await target.must('POST', 'auth/token/renew', { token }, showing(web));
    },
    async 'OpenBao gets no role with a constraint that it lacks'(target) {
      for (const role of Object.keys(ofVault))
        assert.equal(await target.statusOf(mount.at(`certs/${role}`)), name === 'openbao' ? 404 : 200);
    },
  };
};

const signedTokens: ExportArea = async (source, { t }) => {
  const [first, second, stranger] = [
    await signer(nodeCrypto(), 'ES256'),
    await signer(nodeCrypto(), 'RS256'),
    await signer(nodeCrypto(), 'ES256'),
  ];
  const keys = [indented(first.pem) + createPublicKey(second.pem).export({ type: 'pkcs1', format: 'pem' })];
  const jwt = await authMount(source, 'jwt', 'own-jwt');
  await jwt.write('config', { jwt_validation_pubkeys: keys });
  const bounds = {
    audience: { bound_audiences: 'app' },
    subject: { bound_subject: 'ann' },
    number: { bound_claims: { level: 3 } },
    nested: { bound_claims: { '/org/team': ['shop', 'bank'] } },
    glob: { bound_claims: { '/org/team': 's*' }, bound_claims_type: 'glob' },
  };
  for (const [role, body] of Object.entries(bounds))
    await jwt.write(`role/${role}`, { role_type: 'jwt', user_claim: 'sub', ...body });
  const claimSets = [
    { aud: 'app' },
    { sub: 'bob', level: 3 },
    { level: 4, org: { team: 'shop' } },
    { org: { team: 'bank' } },
  ];
  const tokens = await Promise.all(
    [first, second, stranger].flatMap((key) =>
      claimSets.map((claims) => key.sign({ ...inAnHour(), sub: 'ann', ...claims })),
    ),
  );

  const { server: api, caPem } = await serveOutside(t, testApiServer);
  api.accounts.set('u1', { namespace: 'team', name: 'app' });
  api.labels['team'] = { tier: '1', env: 'prod' };
  const pods = await authMount(source, 'kubernetes', 'own-pods');
  await pods.write('config', {
    kubernetes_host: api.url,
    kubernetes_ca_cert: indented(caPem),
    pem_keys: keys,
    token_reviewer_jwt: await first.sign({ sub: REVIEWER }),
    disable_local_ca_jwt: true,
  });
  const selectors = [
    'matchLabels:\n  env: prod',
    'matchLabels:\n  env: test',
    'matchLabels:\n  tier: 1',
    '{matchLabels: {env: prod}}',
    '{}',
  ];
  for (const [at, selector] of selectors.entries())
    await pods.write(`role/r${at}`, {
      bound_service_account_names: 'app',
      bound_service_account_namespace_selector: selector,
    });
  const pod = await second.sign({
    ...inAnHour(),
    'kubernetes.io': { namespace: 'team', serviceaccount: { name: 'app', uid: 'u1' } },
  });
  return {
    'JWTs get the same decisions': await sameDecisions(
      source,
      Object.keys(bounds).flatMap((role) =>
        tokens.map((token) => (site: Site) => jwt.tryLogin(site, { role, jwt: token })),
      ),
    ),
    'namespace selectors admit the same pods': await sameDecisions(
      source,
      selectors.map((_, at) => (site: Site) => pods.tryLogin(site, { role: `r${at}`, jwt: pod })),
    ),
  };
};

const ownAuth: ExportArea = async (source, context) => ({
  ...(await passwords(source, context)),
  ...(await certificates(source, context)),
  ...(await signedTokens(source, context)),
});

export default ownAuth;
