/** Every login that asks an HTTP service, against one that lags, throttles, hangs and fails. The cert tests have OCSP. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { HttpReply, OutboundRequest } from '../../base/outside.ts';
import { textAt } from '../../base/parsed.ts';
import { Fault } from '../../base/refusal.ts';
import { FakeAws } from '../../base/testing/aws.ts';
import { inNoTime, waitedFor } from '../../base/testing/env.ts';
import type { Json } from '../../model/logical/request.ts';
import { worldWith } from '../../testing/backends/accounts.ts';
import { arnOf, sessionReply, signedFields, xmlReply } from '../../testing/backends/aws-auth.ts';
import { ACME, ANNS_TOKEN, testGitHub } from './github/testing/github.ts';
import { CLIENT, signer, testIssuer } from './jose/testing/issuer.ts';
import { testApiServer } from './kubernetes/testing/api-server.ts';

type World = Awaited<ReturnType<typeof worldWith>>;
type Service = {
  readonly answer: (question: OutboundRequest) => Promise<HttpReply>;
  readonly writes: Readonly<Record<string, Json>>;
  /** A login that needs the service. */
  readonly next: () => Promise<Json>;
};
/** Undefined lets the service answer. */
type Trouble = () => Promise<HttpReply | undefined>;

const URL = 'https://service.test';

const SERVICES: Readonly<Record<string, (world: World) => Promise<Service>>> = {
  async jwt({ env }) {
    const issuer = await testIssuer(env.crypto, URL, env.clock.now);
    return {
      answer: issuer.answer,
      writes: {
        config: { oidc_discovery_url: URL },
        'role/r': { role_type: 'jwt', user_claim: 'sub', bound_subject: 'ann' },
      },
      async next() {
        await env.clock.advance(4000);
        await issuer.rotate('ES256', String(env.clock.now()));
        return { role: 'r', jwt: await issuer.sign({ sub: 'ann' }) };
      },
    };
  },
  async oidc({ env, write }) {
    const issuer = await testIssuer(env.crypto, URL, env.clock.now);
    const config = { oidc_discovery_url: URL, oidc_client_id: CLIENT.id, oidc_client_secret: CLIENT.secret };
    return {
      answer: issuer.answer,
      writes: { config, 'role/r': { user_claim: 'sub', allowed_redirect_uris: URL } },
      async next() {
        const { data } = await write('oidc/auth_url', { role: 'r', redirect_uri: URL });
        return issuer.logIn(textAt(data, 'auth_url'), { sub: 'ann' });
      },
    };
  },
  async kubernetes({ env }) {
    const api = testApiServer(URL);
    api.accounts.set('u', { namespace: 'n', name: 'app' });
    const jwt = await (await signer(env.crypto, 'ES256')).sign({
      'kubernetes.io': { namespace: 'n', serviceaccount: { name: 'app', uid: 'u' } },
    });
    const role = { bound_service_account_names: 'app', bound_service_account_namespaces: 'n' };
    return {
      answer: api.answer,
      writes: { config: { kubernetes_host: URL, disable_local_ca_jwt: true }, 'role/r': role },
      next: async () => ({ role: 'r', jwt }),
    };
  },
  github: async () => ({
    answer: testGitHub(URL).answer,
    writes: { config: { organization: 'acme', base_url: URL } },
    next: async () => ({ token: ANNS_TOKEN }),
  }),
  aws: async () => ({
    answer: async () => sessionReply(),
    writes: {
      'config/client': { iam_server_id_header_value: '' },
      'role/r': { bound_iam_principal_arn: arnOf('role/web'), resolve_aws_unique_ids: false },
    },
    next: async () => ({ role: 'r', ...(await signedFields()) }),
  }),
};

/** Settings that a login must not outlive, to merge into the `writes` of its service. */
const CHANGES: Readonly<Record<string, Readonly<Record<string, Json>>>> = {
  jwt: { config: { default_role: 'r' } },
  oidc: { config: { default_role: 'r' } },
  kubernetes: { config: { token_reviewer_jwt: 'other' }, 'role/r': { bound_service_account_names: 'other' } },
  github: { config: { base_url: `${URL}/other`, organization_id: ACME } },
  aws: { 'config/client': { iam_server_id_header_value: 'other' } },
};

for (const [type, make] of Object.entries(SERVICES)) {
  async function mounted() {
    let troubles: Trouble[] = [];
    const http = async (question: OutboundRequest): Promise<HttpReply> =>
      (await troubles.shift()?.()) ?? inNoTime(service).answer(question);
    const world = await worldWith(`auth/${type}`, { http, aws: new FakeAws({ now: () => 0 }) });
    const service = await make(world);
    await world.must('update', `sys/auth/${type}`, { type });
    for (const [path, body] of Object.entries(service.writes)) await world.write(path, body);
    async function statusOf(login: Json, planned: Trouble[]): Promise<number> {
      troubles = planned;
      const call =
        type === 'oidc'
          ? world.call('read', 'auth/oidc/oidc/callback', login)
          : world.call('update', `auth/${type}/login`, login);
      return (await waitedFor(world.env, call)).status;
    }
    return { ...world, service, statusOf };
  }

  test(`${type}: a login fails if its settings change, or its role is deleted, while the service answers`, async () => {
    const { write, must, service, statusOf } = await mounted();
    for (const [path, change] of Object.entries(CHANGES[type] ?? {})) {
      const meanwhile = async () => void (await write(path, { ...service.writes[path], ...change }));
      assert.equal(await statusOf(await service.next(), [meanwhile]), 503, path);
      await write(path, service.writes[path]);
    }
    if (type === 'github') return;
    const remove = async () => void (await must('delete', `auth/${type}/role/r`));
    assert.equal(await statusOf(await service.next(), [remove]), 400);
  });

  test(`${type}: a login outlasts a passing failure, gets 500 in an outage, and works right after it`, async () => {
    const { env, service, statusOf } = await mounted();
    const lag = () => env.timers.sleep(15_000).then(() => undefined);
    const fail = async () => xmlReply('', 503);
    const throttle = async () =>
      type === 'aws'
        ? xmlReply('<ErrorResponse><Code>Throttling</Code></ErrorResponse>', 400)
        : { ...xmlReply('', 429), headers: { 'retry-after': '30' } };
    const busy = async () => ({ ...(await throttle()), headers: { 'retry-after': '1' } });
    const reset = () => Promise.reject(new Error('socket hang up'));
    const hang = () => new Promise<never>(() => undefined);

    // The issuer may have spent a code whose response was lost.
    for (const trouble of [lag, fail, busy, ...(type === 'oidc' ? [] : [reset])])
      assert.equal(await statusOf(await service.next(), [trouble]), 200, trouble.name);
    const login = await service.next();
    for (const trouble of [hang, fail, throttle, reset, reset, reset])
      assert.equal(await statusOf(login, Array(10).fill(trouble)), 500, trouble.name);
    assert.equal(await statusOf(login, []), 200);
    const untrusted = () => Promise.reject(new Fault('self-signed certificate'));
    assert.equal(
      await statusOf(await service.next(), [untrusted]),
      { github: 500, kubernetes: 403 }[type] ?? 400,
    );
  });
}
