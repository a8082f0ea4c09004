/** The jwt, oidc and kubernetes auth methods. */
import assert from 'node:assert/strict';
import { CLIENT, signer, testIssuer } from '@holdfast/core/backends/auth/jose/testing/issuer';
import { REVIEWER, testApiServer } from '@holdfast/core/backends/auth/kubernetes/testing/api-server';
import { nodeCrypto } from '@holdfast/server/crypto/node-crypto';
import { serveOutside } from '../../../acceptance/outside.ts';
import type { Area } from '../area.ts';
import { authMount, dropped, each, externalGroup, OLD_TOKEN_FIELDS, TOKEN_FIELDS } from '../auth-mount.ts';

const CALLBACK = 'http://127.0.0.1:8250/oidc/callback';
const NOT_SHOWN = ['callback_mode', 'status', 'unsupported_critical_cert_extensions'];
const inAnHour = () => ({ iat: Math.floor(Date.now() / 1000), exp: Math.floor(Date.now() / 1000) + 3600 });

const jwt: Area = async (source, context) => {
  const { t, name, exported } = context;
  const { server: issuer, caPem } = await serveOutside(t, (url) => testIssuer(nodeCrypto(), url, Date.now));
  const key = await signer(nodeCrypto(), 'ES256');
  const oidc = await authMount(source, 'oidc', 'jwt-oidc');
  const discovered = { oidc_discovery_url: issuer.url, oidc_discovery_ca_pem: caPem };
  const published = { jwks_url: `${issuer.url}/keys`, jwks_ca_pem: caPem };
  await oidc.writeAll(
    'config',
    {
      ...discovered,
      oidc_client_id: CLIENT.id,
      oidc_client_secret: CLIENT.secret,
      oidc_response_mode: 'query',
      oidc_response_types: ['code'],
      jwt_supported_algs: ['RS256'],
      bound_issuer: issuer.url,
      default_role: 'browser',
      provider_config: { provider: 'secureauth' },
      namespace_in_state: false,
      unsupported_critical_cert_extensions: exported?.origin === 'holdfast' ? [] : ['2.5.29.54'],
    },
    [
      ...Object.keys(published),
      'jwks_pairs',
      'jwt_validation_pubkeys',
      'override_allowed_server_names',
      'skip_jwks_validation',
    ],
  );
  await oidc.write('role/browser', { user_claim: 'sub', allowed_redirect_uris: CALLBACK });
  const found = await authMount(source, 'jwt', 'jwt-discovered');
  await found.write('config', { ...discovered, provider_config: { provider: 'secureauth' } });
  await found.writeAll(
    'role/Full',
    {
      ...TOKEN_FIELDS,
      role_type: 'jwt',
      user_claim: '/user/name',
      user_claim_json_pointer: true,
      groups_claim: 'groups',
      bound_audiences: ['app', 'a, b'],
      bound_subject: 'ann',
      bound_claims: { team: ['sh*', 'x'] },
      bound_claims_type: 'glob',
      claim_mappings: { team: 'unit' },
      expiration_leeway: 11,
      not_before_leeway: 12,
      clock_skew_leeway: -1,
      allowed_redirect_uris: CALLBACK,
      oidc_scopes: 'email',
      max_age: 13,
      verbose_oidc_logging: true,
    },
    [
      'callback_mode',
      'groups_claim_optional',
      'oauth2_metadata',
      'oidc_disable_confirmation',
      'poll_interval',
      'token_policies_template_claims',
    ],
  );
  await externalGroup(source, 'jwt-discovered', 'ops');
  const claims = {
    ...inAnHour(),
    sub: 'ann',
    aud: 'app',
    user: { name: 'Ann' },
    team: 'shop',
    groups: 'dev,ops',
  };
  const logins = [await found.login({ role: 'full', jwt: await issuer.sign(claims) })];
  const reads = [
    await oidc.sameReads([], NOT_SHOWN),
    await found.sameReads([], [...NOT_SHOWN, ...dropped(context)]),
  ];
  const configs = {
    static: { jwt_validation_pubkeys: key.pem },
    published,
    ...(name !== 'openbao' && { pairs: { jwks_pairs: [published] } }),
  };
  for (const [kind, config] of Object.entries(configs)) {
    const mount = await authMount(source, 'jwt', `jwt-${kind}`);
    await mount.write('config', config);
    await mount.write('role/old', {
      ...OLD_TOKEN_FIELDS,
      role_type: 'jwt',
      user_claim: 'sub',
      bound_audiences: 'app',
    });
    logins.push(
      await mount.login({ role: 'old', jwt: await (kind === 'static' ? key : issuer).sign(claims) }),
    );
    reads.push(await mount.sameReads([], NOT_SHOWN));
  }
  issuer.asked.length = 0;
  return {
    // OpenBao asks the issuer at each read of a configuration, and an export ends with such reads.
    ...(!(exported && name === 'openbao') && {
      'the restore does not call the issuer': async () => assert.deepEqual(issuer.asked, []),
    }),
    'configurations and roles read the same': each(...reads),
    'clients carry on': each(...logins.map(({ carriesOn }) => carriesOn)),
    async 'bound claims hold'(target) {
      const other = await issuer.sign({ ...claims, team: 'bank' });
      assert.match((await found.tryLogin(target, { role: 'full', jwt: other })).text, /does not match/);
    },
    async 'a browser logs in with the client secret'(target) {
      const { data } = await target.must('POST', oidc.at('oidc/auth_url'), { redirect_uri: CALLBACK });
      const { code, state } = issuer.logIn(data.auth_url, { sub: 'bob' });
      const { auth } = await target.must(
        'GET',
        oidc.at(`oidc/callback?${new URLSearchParams({ code, state })}`),
      );
      assert.equal(auth.metadata.role, 'browser');
    },
  };
};

const kubernetes: Area = async (source, context) => {
  const { t } = context;
  const { server: api, caPem } = await serveOutside(t, testApiServer);
  api.accounts.set('u1', { namespace: 'team', name: 'app' });
  const key = await signer(nodeCrypto(), 'ES256');
  const [full, plain] = [
    await authMount(source, 'kubernetes', 'jwt-pods'),
    await authMount(source, 'kubernetes', 'jwt-pods-plain'),
  ];
  const place = { kubernetes_host: api.url, kubernetes_ca_cert: caPem, disable_local_ca_jwt: true };
  const bound = { bound_service_account_names: 'app', bound_service_account_namespaces: 'team' };
  const reviewer = await key.sign({ sub: REVIEWER });
  await full.writeAll('config', {
    ...place,
    token_reviewer_jwt: reviewer,
    pem_keys: key.pem,
    issuer: 'cluster',
    disable_iss_validation: false,
    use_annotations_as_alias_metadata: true,
  });
  await full.writeAll('role/App', {
    ...TOKEN_FIELDS,
    ...bound,
    audience: 'api',
    alias_name_source: 'serviceaccount_name',
    bound_service_account_namespace_selector: '{"matchLabels":{"a":"b"}}',
  });
  await plain.write('config', place);
  await plain.write('role/app', bound);
  await plain.write('role/old', { ...OLD_TOKEN_FIELDS, ...bound });
  const account = { namespace: 'team', serviceaccount: { name: 'app', uid: 'u1' } };
  const pod = async (iss: string) => ({
    role: 'App',
    jwt: await key.sign({ ...inAnHour(), iss, aud: ['api'], 'kubernetes.io': account }),
  });
  const [byName, byUid] = [await full.login(await pod('cluster')), await plain.login(await pod('any'))];
  return {
    'Kubernetes reads the same': each(
      await full.sameReads([], dropped(context, 'use_annotations_as_alias_metadata')),
      await plain.sameReads(),
    ),
    async 'pods carry on, with the same reviewer and issuer'(target) {
      const isRenewed = !(context.exported && context.name === 'openbao');
      for (const login of [byUid, byName])
        await (isRenewed ? login.carriesOn : login.logsInAgain(/not renewable/))(target);
      assert.equal(api.asked.at(-1)?.bearer, reviewer);
      assert.equal((await full.tryLogin(target, await pod('other'))).status, 403);
    },
  };
};

const signedTokens: Area = async (source, context) => ({
  ...(await jwt(source, context)),
  ...(await kubernetes(source, context)),
});

export default signedTokens;
