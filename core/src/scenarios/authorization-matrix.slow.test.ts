/**
 * The authorization matrix: every declared operation × every caller × every node state, through the real request pipeline, with
 * real tokens and policies. Only the handlers are replaced, by a probe that reports that it was reached. The expected outcome is
 * computed from the declaration.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  accessIn,
  type BackendName,
  type Endpoint,
  type Field,
  type NodeState,
  type OperationDeclaration,
  type OperationName,
} from '@holdfast/api';
import { BACKENDS } from '../backends/backends.ts';
import { text } from '../base/bytes.ts';
import { Refusal } from '../base/refusal.ts';
import type { Route } from '../model/logical/context.ts';
import type { Json } from '../model/logical/request.ts';
import { testRequest } from '../model/logical/testing/request.ts';
import { mountable } from '../model/mounts/catalog.ts';
import { HANDLERS } from '../node/handlers.ts';
import { fencedText } from '../replication/dr/fencing/fence.ts';
import type { Core } from '../requests/kernel/core.ts';
import { createPipeline } from '../requests/kernel/main-thread.ts';
import { Gate } from '../requests/kernel/routing/gate.ts';
import { createRouter } from '../requests/kernel/routing/path-router.ts';
import { type SystemNode, systemNode } from '../requests/system/testing/system-node.ts';

const STATES: readonly NodeState[] = [
  'uninitialized',
  'sealed',
  'standby',
  'active',
  'dr-secondary',
  'fenced',
];
const OPERATIONS: readonly OperationName[] = ['read', 'update', 'delete', 'list', 'patch'];

/** No token · an invalid token · only `default` · everything but this · this alone · this with sudo · root. */
const CALLERS = [
  'none',
  'wrong',
  'default',
  'all-but',
  'exact',
  'exact-sudo',
  'root',
  'dr-operation',
] as const;
type Caller = (typeof CALLERS)[number];

/** The mounts besides the built-in ones: each type at its own name, and kv in both versions. */
const MOUNTED = mountable(BACKENDS).flatMap(({ name, kind }) =>
  name === 'kv'
    ? ['1', '2'].map((version) => ({ path: `kv-v${version}/`, type: name, options: { version } }))
    : [{ path: kind === 'auth' ? `auth/${name}/` : `${name}/`, type: name }],
);

/** Returns the mount path of a backend's endpoints. */
function mountOf(backend: BackendName): string {
  if (backend === 'token') return 'auth/token/';
  const isEngine = BACKENDS.some(({ kind, name }) => kind === 'secret' && name === backend);
  const method = MOUNTED.find(({ path }) => path === `auth/${backend.replace(/-auth$/, '')}/`);
  return isEngine || method === undefined ? `${backend}/` : method.path;
}

const OPERATION_TOKEN = 'dr-operation-token';
const REACHED = 418;

const PROBES: readonly Route[] = HANDLERS.routes.map((route) => ({
  ...route,
  handlers: Object.fromEntries(
    Object.keys(route.endpoint.operations).map((operation) => [
      operation,
      async () => {
        throw new Refusal(REACHED, `${route.endpoint.backend} ${route.endpoint.path}`);
      },
    ]),
  ),
}));

/** A path that leads to this endpoint: each parameter is the word `x1`. */
function pathOf(endpoint: Endpoint): string {
  return mountOf(endpoint.backend) + endpoint.path.replace(/\{\w+(?:\.\.\.)?\}/g, 'x1');
}

const SAMPLES: { readonly [type in Field['type']]: unknown } = {
  string: 'x',
  int: 1,
  bool: true,
  duration: '1h',
  list: ['x'],
  kvpairs: { x: 'y' },
  map: { x: 'y' },
  any: 'x',
};

function bodyOf(endpoint: Endpoint): Json {
  const required = Object.entries(endpoint.fields).filter(
    ([, field]) => field.required && field.in !== 'path',
  );
  return Object.fromEntries(required.map(([name, field]) => [name, SAMPLES[field.type]])) as Json;
}

type Outcome = 'reached' | `${number} ${string}`;

/** The real pipeline of `node` over probes. */
function probe(node: SystemNode) {
  const replication: Partial<Core['replication']> = {
    ...node.core.replication,
    async authorizeDrOperation(token) {
      if (token === undefined) throw new Refusal(400, 'DR operation token was not provided');
      if (token !== OPERATION_TOKEN) throw new Refusal(403, 'permission denied');
      return 'operation-token';
    },
  };
  const core: Core = {
    ...node.core,
    routes: PROBES,
    // The pipeline uses only these parts of it.
    replication: replication as Core['replication'],
    audit: { ...node.core.audit, takesAtOnce: () => false },
  };
  const handle = createPipeline({
    core,
    gate: new Gate(),
    router: createRouter(PROBES),
    help: () => ({}),
  });
  return async (
    endpoint: Endpoint,
    operation: OperationName,
    token: string | undefined,
  ): Promise<Outcome> => {
    const answer = await handle(
      testRequest({
        operation,
        path: pathOf(endpoint),
        body: bodyOf(endpoint),
        token,
        remoteAddress: '192.0.2.1',
      }),
    );
    const { errors } = JSON.parse(text(answer.body)) as { errors: readonly string[] };
    if (answer.status !== REACHED) return `${answer.status} ${errors.join('; ')}`;
    assert.equal(errors[0], `${endpoint.backend} ${endpoint.path}`, 'another endpoint was reached');
    return 'reached';
  };
}

const CAPABILITIES: { readonly [operation in OperationName]: readonly string[] } = {
  read: ['read'],
  update: ['create', 'update'],
  delete: ['delete'],
  list: ['list'],
  patch: ['patch'],
};

function rule(path: string, capabilities: readonly string[]): string {
  return `path "${path}" { capabilities = ${JSON.stringify(capabilities)} }\n`;
}

const everything = ['create', 'read', 'update', 'delete', 'list', 'patch', 'sudo'];

/** HCL of the callers whose policy depends on the request. */
function policyOf(caller: Caller, path: string, operation: OperationName): string | undefined {
  const needed = CAPABILITIES[operation];
  switch (caller) {
    case 'all-but':
      return (
        rule('*', everything) +
        rule(
          path,
          everything.filter((capability) => !needed.includes(capability)),
        )
      );
    case 'exact':
      return rule(path, needed);
    case 'exact-sudo':
      return rule(path, [...needed, 'sudo']);
    default:
      return undefined;
  }
}

/** The operations that a token with only the `default` policy reaches. */
const BY_DEFAULT: readonly string[] = [
  'delete cubbyhole/x1',
  'list cubbyhole/x1',
  'read auth/token/lookup-self',
  'read cubbyhole/x1',
  'read identity/oidc/provider/x1/authorize',
  'read sys/internal/ui/resultant-acl',
  'update auth/token/renew-self',
  'update auth/token/revoke-self',
  'update cubbyhole/x1',
  'update identity/oidc/provider/x1/authorize',
  'update sys/capabilities-self',
  'update sys/leases/lookup',
  'update sys/leases/renew',
  'update sys/renew',
  'update sys/tools/hash',
  'update sys/tools/hash/x1',
  'update sys/wrapping/wrap',
];

const REFUSED_BY_STATE: { readonly [state in NodeState]: Outcome } = {
  uninitialized: '503 Vault is sealed',
  sealed: '503 Vault is sealed',
  standby: '503 this node is not the active one of its cluster',
  active: '400 this path is not available on an active cluster',
  'dr-secondary': '400 path disabled in replication DR secondary mode',
  fenced:
    '503 this cluster is fenced: another cluster of its replication set was promoted; run "holdfast operator dr follow" here, or demote this cluster and use update-primary, both with a DR operation token',
};

const DENIED: Outcome = '403 permission denied';

/** The outcome for a caller that an authenticated path denies. */
function deniedTo(caller: Caller): Outcome {
  switch (caller) {
    case 'none':
      return DENIED;
    case 'wrong':
    case 'dr-operation':
      return '403 2 errors occurred:\n\t* permission denied\n\t* invalid token\n\n';
    default:
      return '403 1 error occurred:\n\t* permission denied\n\n';
  }
}

/** The outcome that the declaration promises. */
function expected(endpoint: Endpoint, operation: OperationName, caller: Caller, state: NodeState): Outcome {
  const declaration = endpoint.operations[operation];
  assert.ok(declaration !== undefined);
  if (!(declaration.states ?? ['active']).includes(state)) return REFUSED_BY_STATE[state];
  switch (accessIn(declaration, state)) {
    case 'unauthenticated':
    case 'login':
      return declaration.refusesEndedToken && (caller === 'wrong' || caller === 'dr-operation')
        ? deniedTo(caller)
        : 'reached';
    case 'dr-operation':
      if (caller === 'dr-operation') return 'reached';
      return caller === 'none' ? '400 DR operation token was not provided' : DENIED;
    case 'token':
      if (caller === 'default' && BY_DEFAULT.includes(`${operation} ${pathOf(endpoint)}`)) return 'reached';
      return caller === 'root' || caller === 'exact' || caller === 'exact-sudo'
        ? 'reached'
        : deniedTo(caller);
    case 'sudo':
      return caller === 'root' || caller === 'exact-sudo' ? 'reached' : deniedTo(caller);
  }
}

async function openNode() {
  const node = await systemNode();
  node.core.replication.fencedText = () => fencedText(undefined);
  const { rootToken } = await node.open();
  for (const { path, ...body } of MOUNTED) {
    const at = path.startsWith('auth/') ? `sys/${path.slice(0, -1)}` : `sys/mounts/${path.slice(0, -1)}`;
    assert.equal((await node.ask('update', at, { token: rootToken, body })).status, 204, path);
  }
  return { node, rootToken };
}

/** Every declared operation. */
function* declaredOperations(): Generator<readonly [Endpoint, OperationName]> {
  for (const { endpoint } of HANDLERS.routes) {
    for (const operation of OPERATIONS) {
      if (endpoint.operations[operation] !== undefined) yield [endpoint, operation];
    }
  }
}

test('every caller reaches what the declarations allow in every state, and nothing else', async () => {
  const { node, rootToken } = await openNode();
  const fresh = await systemNode();
  const sealed = await openNode();
  await sealed.node.barrier.seal();
  const ask = { open: probe(node), fresh: probe(fresh), sealed: probe(sealed.node) };
  const body = { policies: ['default'] };
  const made = await node.ask('update', 'auth/token/create', { token: rootToken, body });
  const fixed: { readonly [caller in Caller]?: string } = {
    wrong: 'hvs.CAESIJxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx',
    default: made.body.auth.client_token,
    root: rootToken,
    'dr-operation': OPERATION_TOKEN,
  };
  const wrong: string[] = [];
  let cells = 0;
  for (const [endpoint, operation] of declaredOperations()) {
    const path = pathOf(endpoint);
    for (const caller of CALLERS) {
      const hcl = policyOf(caller, path, operation);
      const token = hcl === undefined ? fixed[caller] : await node.tokenWith(hcl);
      for (const state of STATES) {
        if (state !== 'uninitialized' && state !== 'sealed') node.become(state);
        const door = state === 'uninitialized' ? ask.fresh : state === 'sealed' ? ask.sealed : ask.open;
        const found = await door(endpoint, operation, token);
        const promised = expected(endpoint, operation, caller, state);
        cells += 1;
        if (found !== promised)
          wrong.push(`${state}: ${caller} ${operation} ${path}: ${found}, not ${promised}`);
      }
    }
  }
  assert.deepEqual(wrong, []);
  assert.ok(cells > 5000, `${cells} cells`);
});

test('an undeclared operation reaches no handler, and only authorized callers are told why', async () => {
  const { node, rootToken } = await openNode();
  const ask = probe(node);
  for (const { endpoint } of HANDLERS.routes) {
    // The catch-all endpoint is matched after the others of its engine.
    const open = Object.values(endpoint.operations).every(
      ({ access, states = ['active'] }) =>
        (access === 'unauthenticated' || access === 'dr-operation') && states.includes('active'),
    );
    for (const operation of OPERATIONS.filter((name) => endpoint.operations[name] === undefined)) {
      const what = `${operation} ${pathOf(endpoint)}`;
      const stranger = await ask(endpoint, operation, undefined);
      assert.equal(stranger, open ? '405 ' : DENIED, what);
      assert.match(await ask(endpoint, operation, rootToken), /^405 /, what);
    }
  }
});

/** Lists the operations with such a declaration as `operation path`. */
function declaredAs(matches: (declaration: OperationDeclaration) => boolean): readonly string[] {
  return HANDLERS.routes
    .flatMap(({ endpoint: { backend, path, operations } }) =>
      Object.entries(operations)
        .filter(([, declaration]) => matches(declaration))
        .map(([operation]) => `${operation} ${mountOf(backend)}${path}`),
    )
    .sort();
}

function listed(...accesses: readonly string[]): readonly string[] {
  return declaredAs(({ access }) => accesses.includes(access));
}

/** Those of PKI, without the paths that repeat one for an issuer, a role, an encoding or another kind of CRL. */
test('the endpoints of PKI that need no token are exactly these', () => {
  const repeated =
    /(?:issuer\/\{issuer_ref\}\/)?(?:roles\/\{role\}\/)?(?=acme\/)|unified-|delta-|(?<=crl)\/delta|(?<=crl.*|ca|raw)\/(?:pem|der)|\/raw/g;
  const open = listed('unauthenticated', 'login')
    .filter(isOfPki)
    .map((line) => line.replace(repeated, ''));
  assert.deepEqual([...new Set(open)].sort(), [
    'list pki/issuers',
    'read pki/acme/directory',
    'read pki/acme/new-nonce',
    'read pki/ca',
    'read pki/ca_chain',
    'read pki/cert/ca',
    'read pki/cert/ca_chain',
    'read pki/cert/crl',
    'read pki/cert/{serial}',
    'read pki/cert/{serial}/details',
    'read pki/crl',
    'read pki/issuer/{issuer_ref}/crl',
    'read pki/issuer/{issuer_ref}/der',
    'read pki/issuer/{issuer_ref}/details',
    'read pki/issuer/{issuer_ref}/json',
    'read pki/issuer/{issuer_ref}/pem',
    'read pki/ocsp/{req...}',
    'update pki/acme/account/{kid}',
    'update pki/acme/authorization/{auth_id}',
    'update pki/acme/challenge/{auth_id}/{challenge_type}',
    'update pki/acme/key-change',
    'update pki/acme/new-account',
    'update pki/acme/new-order',
    'update pki/acme/order/{order_id}',
    'update pki/acme/order/{order_id}/cert',
    'update pki/acme/order/{order_id}/finalize',
    'update pki/acme/orders',
    'update pki/acme/revoke-cert',
    'update pki/ocsp',
  ]);
});

function isOfPki(line: string): boolean {
  return line.includes(' pki/');
}

test('the other endpoints that need no token are exactly these', () => {
  const open = listed('unauthenticated', 'login').filter((line) => !isOfPki(line));
  assert.deepEqual(open, [
    'delete sys/generate-root-token/attempt',
    'delete sys/generate-root/attempt',
    'delete sys/rekey-recovery-key/init',
    'delete sys/rekey-recovery-key/verify',
    'delete sys/rekey/init',
    'delete sys/rekey/verify',
    'delete sys/replication/dr/secondary/generate-operation-token/attempt',
    'read auth/jwt/oidc/callback',
    'read identity/oidc/.well-known/keys',
    'read identity/oidc/.well-known/openid-configuration',
    'read identity/oidc/provider/{name}/.well-known/keys',
    'read identity/oidc/provider/{name}/.well-known/openid-configuration',
    'read identity/oidc/provider/{name}/check-redirect',
    'read identity/oidc/provider/{name}/userinfo',
    'read ssh/issuer/{issuer_ref}/public_key',
    'read ssh/public_key',
    'read sys/generate-root-token/attempt',
    'read sys/generate-root/attempt',
    'read sys/ha-status',
    'read sys/health',
    'read sys/init',
    'read sys/internal/specs/openapi',
    'read sys/internal/ui/feature-flags',
    'read sys/internal/ui/mounts',
    'read sys/internal/ui/mounts/{path...}',
    'read sys/internal/ui/namespaces',
    'read sys/leader',
    'read sys/metrics',
    'read sys/rekey-recovery-key/init',
    'read sys/rekey-recovery-key/verify',
    'read sys/rekey/init',
    'read sys/rekey/verify',
    'read sys/replication/dr/events',
    'read sys/replication/dr/failback',
    'read sys/replication/dr/failover',
    'read sys/replication/dr/follow',
    'read sys/replication/dr/hooks',
    'read sys/replication/dr/lag',
    'read sys/replication/dr/lost-rekey',
    'read sys/replication/dr/readiness',
    'read sys/replication/dr/reports',
    'read sys/replication/dr/reports/{id}',
    'read sys/replication/dr/secondary/generate-operation-token/attempt',
    'read sys/replication/dr/serving',
    'read sys/replication/dr/serving/{cluster_id}',
    'read sys/replication/dr/status',
    'read sys/replication/dr/switchover',
    'read sys/replication/dr/topology',
    'read sys/replication/dr/verdict',
    'read sys/replication/performance/events',
    'read sys/replication/performance/lag',
    'read sys/replication/performance/readiness',
    'read sys/replication/performance/status',
    'read sys/replication/performance/verdict',
    'read sys/replication/status',
    'read sys/replication/topology',
    'read sys/seal-backend-status',
    'read sys/seal-status',
    'read sys/search',
    'read sys/wrapping/lookup',
    'read sys/wrapping/pubkey',
    'update auth/approle/login',
    'update auth/aws/login',
    'update auth/cert/login',
    'update auth/github/login',
    'update auth/jwt/login',
    'update auth/jwt/oidc/auth_url',
    'update auth/jwt/oidc/callback',
    'update auth/kubernetes/login',
    'update auth/ldap/login/{username...}',
    'update auth/userpass/login/{username}',
    'update identity/mfa/method/totp/self-enroll',
    'update identity/oidc/provider/{name}/token',
    'update identity/oidc/provider/{name}/userinfo',
    'update ssh/verify',
    'update sys/decode-token',
    'update sys/export/update',
    'update sys/generate-root-token/attempt',
    'update sys/generate-root-token/update',
    'update sys/generate-root/attempt',
    'update sys/generate-root/update',
    'update sys/init',
    'update sys/mfa/validate',
    'update sys/rekey-recovery-key/init',
    'update sys/rekey-recovery-key/update',
    'update sys/rekey-recovery-key/verify',
    'update sys/rekey/init',
    'update sys/rekey/update',
    'update sys/rekey/verify',
    'update sys/replication/dr/lost-rekey/carry-over',
    'update sys/replication/dr/lost-rekey/confirm',
    'update sys/replication/dr/secondary/generate-operation-token/attempt',
    'update sys/replication/dr/secondary/generate-operation-token/update',
    'update sys/replication/dr/source/key',
    'update sys/storage/raft/bootstrap/answer',
    'update sys/storage/raft/bootstrap/challenge',
    'update sys/storage/raft/join',
    'update sys/unseal',
    'update sys/wrapping/lookup',
    'update sys/wrapping/unwrap',
  ]);
});

test('the endpoints that require sudo are exactly these', () => {
  assert.deepEqual(listed('sudo'), [
    'delete pki/root',
    'delete sys/audit/{path...}',
    'delete sys/auth/{path...}',
    'delete sys/closed/items/{id}',
    'delete sys/config/auditing/request-headers/{header}',
    'delete sys/config/cors',
    'delete sys/config/ui/headers/{header}',
    'delete sys/export',
    'delete sys/import/batch-tokens',
    'delete sys/plugins/catalog/{type}',
    'delete sys/plugins/catalog/{type}/{name...}',
    'delete sys/plugins/pins/{type}/{name...}',
    'delete sys/raw/{path...}',
    'delete sys/replication/dr/backup/config/{name}',
    'delete sys/replication/dr/grace',
    'delete sys/replication/dr/stranded/{id}',
    'delete sys/replication/performance/retained/{id}',
    'delete sys/replication/performance/stranded/{id}',
    'delete sys/storage/raft/snapshot-auto/config/{name}',
    'list auth/token/accessors',
    'list sys/config/ui/headers',
    'list sys/leases/lookup',
    'list sys/leases/lookup/{prefix...}',
    'list sys/plugins/catalog/{type}',
    'list sys/raw/{path...}',
    'list sys/replication/dr/backup/config',
    'list sys/storage/raft/snapshot-auto/config',
    'read sys/audit',
    'read sys/auth/{path...}',
    'read sys/auth/{path...}/tune',
    'read sys/closed',
    'read sys/config/auditing/request-headers',
    'read sys/config/auditing/request-headers/{header}',
    'read sys/config/cors',
    'read sys/config/ui/headers/{header}',
    'read sys/export',
    'read sys/export/snapshot',
    'read sys/import/batch-tokens',
    'read sys/import/journal/{section}',
    'read sys/leases',
    'read sys/plugins/catalog/{type}',
    'read sys/plugins/catalog/{type}/{name...}',
    'read sys/raw/{path...}',
    'read sys/replication/dr/auto-failover',
    'read sys/replication/dr/backup/config/{name}',
    'read sys/replication/dr/grace',
    'read sys/replication/dr/put-back',
    'read sys/replication/dr/put-back/{id}',
    'read sys/replication/dr/stranded',
    'read sys/replication/dr/stranded/{id}',
    'read sys/replication/dr/stranded/{id}/records',
    'read sys/replication/performance/put-back',
    'read sys/replication/performance/put-back/{id}',
    'read sys/replication/performance/retained',
    'read sys/replication/performance/stranded',
    'read sys/replication/performance/stranded/{id}',
    'read sys/replication/performance/stranded/{id}/records',
    'read sys/storage/raft/snapshot-auto/config/{name}',
    'update pki/root/sign-self-issued',
    'update sys/audit/{path...}',
    'update sys/auth/{path...}',
    'update sys/auth/{path...}/tune',
    'update sys/closed/mounts/{accessor}/open',
    'update sys/config/auditing/request-headers/{header}',
    'update sys/config/cors',
    'update sys/config/ui/headers/{header}',
    'update sys/export',
    'update sys/export/complete',
    'update sys/export/start',
    'update sys/import/accessor',
    'update sys/import/aws-denied-tag',
    'update sys/import/aws-instance',
    'update sys/import/aws-role',
    'update sys/import/batch-tokens',
    'update sys/import/entity',
    'update sys/import/group',
    'update sys/import/journal/{section}',
    'update sys/import/mfa-enforcement',
    'update sys/import/mfa-method',
    'update sys/import/mfa-secret',
    'update sys/import/oidc-client',
    'update sys/import/pki-certificate',
    'update sys/import/pki-issuer',
    'update sys/import/pki-key',
    'update sys/import/revocation-list',
    'update sys/import/secret',
    'update sys/import/secret-id',
    'update sys/import/ssh-issuer',
    'update sys/leases/revoke-force/{prefix...}',
    'update sys/leases/revoke-prefix/{prefix...}',
    'update sys/plugins/catalog/{type}',
    'update sys/plugins/catalog/{type}/{name...}',
    'update sys/plugins/pins/{type}/{name...}',
    'update sys/raw/{path...}',
    'update sys/remount',
    'update sys/replication/dr/auto-failover',
    'update sys/replication/dr/auto-failover/pause',
    'update sys/replication/dr/auto-failover/resume',
    'update sys/replication/dr/backup/config/{name}',
    'update sys/replication/dr/backup/files',
    'update sys/replication/dr/backup/load',
    'update sys/replication/dr/backup/restore',
    'update sys/replication/dr/backup/run/{name}',
    'update sys/replication/dr/backup/verify/{name}',
    'update sys/replication/dr/doctor',
    'update sys/replication/dr/doctor/node',
    'update sys/replication/dr/hooks/test',
    'update sys/replication/dr/primary/carried-rekey',
    'update sys/replication/dr/primary/rejoin-token',
    'update sys/replication/dr/primary/secondary-token',
    'update sys/replication/dr/put-back/{id}',
    'update sys/replication/dr/reindex',
    'update sys/replication/dr/replace-original',
    'update sys/replication/dr/safety/resume',
    'update sys/replication/dr/safety/suspend',
    'update sys/replication/dr/source/enable',
    'update sys/replication/performance/doctor',
    'update sys/replication/performance/primary/rejoin-token',
    'update sys/replication/performance/primary/secondary-token',
    'update sys/replication/performance/put-back/{id}',
    'update sys/replication/performance/reindex',
    'update sys/replication/primary/secondary-token',
    'update sys/replication/reindex',
    'update sys/revoke-force/{prefix...}',
    'update sys/revoke-prefix/{prefix...}',
    'update sys/rotate',
    'update sys/rotate/keyring',
    'update sys/rotate/root',
    'update sys/seal',
    'update sys/step-down',
    'update sys/storage/raft/snapshot-auto/config/{name}',
    'update sys/storage/raft/snapshot-dry-run',
  ]);
});

test('the endpoints that require a DR operation token are exactly these', () => {
  assert.deepEqual(listed('dr-operation'), [
    'delete sys/replication/dr/secondary/stranded/{id}',
    'read sys/replication/dr/secondary/stranded',
    'read sys/replication/dr/secondary/stranded/{id}',
    'read sys/replication/dr/secondary/stranded/{id}/records',
    'read sys/replication/dr/source',
    'update sys/replication/dr/drill/finish',
    'update sys/replication/dr/drill/request',
    'update sys/replication/dr/drill/start',
    'update sys/replication/dr/failback',
    'update sys/replication/dr/failover',
    'update sys/replication/dr/follow',
    'update sys/replication/dr/secondary/config/reload/{subsystem}',
    'update sys/replication/dr/secondary/disable',
    'update sys/replication/dr/secondary/generate-public-key',
    'update sys/replication/dr/secondary/merkle-check',
    'update sys/replication/dr/secondary/operation-token/delete',
    'update sys/replication/dr/secondary/promote',
    'update sys/replication/dr/secondary/recover',
    'update sys/replication/dr/secondary/reindex',
    'update sys/replication/dr/secondary/update-primary',
    'update sys/replication/dr/source',
    'update sys/replication/dr/switchover',
    'update sys/storage/raft/autopilot/state',
    'update sys/storage/raft/configuration',
  ]);
});

test('the endpoints that a fenced cluster opens to a DR operation token besides its own tokens are exactly these', () => {
  const found = declaredAs(({ onFenced }) => onFenced === 'dr-operation');
  assert.deepEqual(found, [
    'update sys/replication/dr/primary/demote',
    'update sys/replication/dr/primary/disable',
  ]);
});

test('the endpoints that need a token only on a cluster that serves are exactly these', () => {
  const found = declaredAs(({ onDrSecondary, onFenced }) =>
    [onDrSecondary, onFenced].includes('unauthenticated'),
  );
  assert.deepEqual(found, ['read sys/replication/dr/auto-failover']);
});

test('the endpoints that a DR secondary opens to a DR operation token alone are exactly these', () => {
  const found = declaredAs(({ onDrSecondary }) => onDrSecondary === 'dr-operation');
  assert.deepEqual(found, [
    'read sys/replication/dr/backup/status',
    'read sys/replication/dr/drill/record/{id}',
    'read sys/replication/dr/drill/status',
    'read sys/storage/raft/autopilot/configuration',
    'read sys/storage/raft/autopilot/state',
    'read sys/storage/raft/configuration',
    'read sys/storage/raft/snapshot',
    'update sys/replication/dr/doctor',
    'update sys/replication/dr/doctor/node',
    'update sys/replication/dr/drill/verify',
    'update sys/replication/dr/hooks/test',
    'update sys/seal',
    'update sys/step-down',
    'update sys/storage/raft/autopilot/configuration',
    'update sys/storage/raft/demote',
    'update sys/storage/raft/promote',
    'update sys/storage/raft/remove-peer',
  ]);
});
