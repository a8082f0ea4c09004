/**
 * A node for tests of the endpoints about the node itself: real barrier, seal, ceremonies, tokens and request
 * pipeline over a ledger in memory. Only the role comes from the test, so that no second cluster is needed.
 */

import assert from 'node:assert/strict';
import type { NodeState, OperationName } from '@holdfast/api';
import { createLockout } from '../../../backends/auth/lockout/lockout.ts';
import { BACKENDS } from '../../../backends/backends.ts';
import { text, toBase64 } from '../../../base/bytes.ts';
import type { LogLevel } from '../../../base/env.ts';
import { Memory } from '../../../base/memory.ts';
import type { Outside } from '../../../base/outside.ts';
import { Refusal } from '../../../base/refusal.ts';
import { testEnv } from '../../../base/testing/env.ts';
import { unreachableOutside } from '../../../base/testing/outside.ts';
import type { AuditDevice } from '../../../model/audit/device.ts';
import { createAuditBroker } from '../../../model/audit/devices.ts';
import { testDevice } from '../../../model/audit/testing/device.ts';
import { SingleNode } from '../../../model/ha/single-node.ts';
import type { Backend } from '../../../model/logical/backend.ts';
import type { Route } from '../../../model/logical/context.ts';
import { pathHelp } from '../../../model/logical/path-help.ts';
import type { Feed, Json, Request } from '../../../model/logical/request.ts';
import { type AnyJson, testRequest } from '../../../model/logical/testing/request.ts';
import { createDefaultMounts } from '../../../model/mounts/builtin.ts';
import { createDefaultPolicies, putPolicy } from '../../../model/policy/policies.ts';
import { createRootToken, createToken } from '../../../model/tokens/create.ts';
import { SPEC } from '../../../model/tokens/testing/world.ts';
import { fencedText } from '../../../replication/dr/fencing/fence.ts';
import { Forwarding } from '../../../replication/dr/forwarding.ts';
import { RoleStore } from '../../../replication/dr/role-store.ts';
import { SAFETY_DEFAULTS } from '../../../replication/dr/safety/settings.ts';
import { WriteGuard } from '../../../replication/dr/safety/write-guard.ts';
import { newSecondaryView } from '../../../replication/dr/secondary/view.ts';
import { createCeremonies } from '../../../storage/seal/ceremonies/token-ceremonies.ts';
import { Seal } from '../../../storage/seal/seal.ts';
import { memoryBarrier } from '../../../storage/seal/testing/memory-barrier.ts';
import { createInFlight } from '../../kernel/bulkheads/in-flight.ts';
import { type Core, type CoreConfig, roleState, tokenDeps } from '../../kernel/core.ts';
import { EventBus } from '../../kernel/events/bus.ts';
import { createPipeline } from '../../kernel/main-thread.ts';
import { LeaseQuotas } from '../../kernel/quotas/lease-quotas.ts';
import { Gate } from '../../kernel/routing/gate.ts';
import { createRouter } from '../../kernel/routing/path-router.ts';
import { testMounts } from '../../kernel/testing/mounts.ts';
import { systemRoutes } from '../routes.ts';
import { declaredKeysOnly } from './declared-keys.ts';

export type RequestOptions = Partial<Omit<Request, 'operation' | 'path' | 'query' | 'listener'>> & {
  readonly query?: Readonly<Record<string, string>>;
  readonly unauthenticatedMetrics?: boolean;
  readonly redacted?: readonly string[];
};

export type TestResponse = {
  readonly status: number;
  readonly body: AnyJson;
  readonly contentType: string;
  readonly feed?: Feed;
};

const METHODS: { readonly [operation in OperationName]: string } = {
  read: 'GET',
  update: 'PUT',
  delete: 'DELETE',
  list: 'LIST',
  patch: 'PATCH',
};

const CONFIG: CoreConfig = {
  apiAddress: 'https://a.example:8200',
  clusterAddress: 'https://a.example:8201',
  clusterName: undefined,
  defaultLeaseTtlMs: 768 * 3_600_000,
  maxLeaseTtlMs: 768 * 3_600_000,
  apiLevel: '2.0.1',
  version: '0.1.0',
  buildDate: '2024-01-01T00:00:00Z',
  storageType: 'inmem',
  haEnabled: false,
  logLevel: 'info',
  unauthenticatedAccess: ['generate-root', 'generate-operation-token', 'rekey'],
  rawStorageEndpoint: false,
  sanitized: { api_addr: 'https://a.example:8200' },
};

export type SystemNodeOptions = { readonly backends?: readonly Backend[]; readonly outside?: Outside };

/**
 * Creates an uninitialized node. `ask` sends a request the way the edge does. It has the routes of sys and of its backends,
 * and `mounted`, which replace any with the same path.
 */
export async function systemNode(
  config: Partial<CoreConfig> = {},
  mounted: readonly Route[] = [],
  { backends = BACKENDS, outside = unreachableOutside }: SystemNodeOptions = {},
) {
  const env = testEnv();
  const { barrier } = await memoryBarrier(
    config.rawStorageEndpoint ? env : { ...env, checkWrite: declaredKeysOnly() },
  );
  const gate = new Gate();
  const watchers = new Set<(line: string) => void>();
  const operationTokens: string[] = [];
  let role: 'active' | 'standby' | 'dr-secondary' | 'fenced' = 'active';
  let initialized = false;
  let stepDowns = 0;
  let headers: Readonly<Record<string, string>> = {};
  const levels = new Map<string, LogLevel>([
    ['core', 'info'],
    ['replication', 'info'],
  ]);

  const seal = new Seal(barrier, env, {
    async prepare(tx) {
      await createDefaultMounts(tx, env);
      await createDefaultPolicies(tx);
    },
    createRootToken: (tx, prepared) => createRootToken(tx, tokenDeps(core), prepared),
    unsealed: async () => undefined,
    sealing: async () => undefined,
  });
  const roleStore = new RoleStore(barrier);
  const replication: Partial<Core['replication']> = {
    guard: new WriteGuard({
      env,
      barrier,
      settings: SAFETY_DEFAULTS,
      store: roleStore,
      sessions: () => [],
      report: () => undefined,
    }),
    forwarding: new Forwarding({
      env,
      barrier,
      settings: SAFETY_DEFAULTS,
      store: roleStore,
      view: newSecondaryView,
    }),
    // The pipeline and sys/health use only these parts of it.
    performance: {
      mode: () => 'disabled',
      reportedMode: () => 'disabled',
      roles: { isFenced: () => false },
    } as Core['replication']['performance'],
    copyState: { extent: () => undefined } as Core['replication']['copyState'],
    witness: { sealing: (work) => work() } as Core['replication']['witness'],
    isOutOfService: () => false,
    fenced: () => role === 'fenced',
    fencedText: () => fencedText(undefined),
    drMode: () => (role === 'dr-secondary' ? 'secondary' : 'disabled'),
    drSetId: () => undefined,
    settled: () => undefined,
    health: () => ({ last_wal: barrier.ledger.head().index }),
    async authorizeDrOperation(token) {
      if (token !== 'batch-dr-token') throw new Refusal(403, 'permission denied');
      return 'operation-token';
    },
  };
  const hostInfo = async () => ({ timestamp: '2024-01-01T00:00:00Z', host: { hostname: 'node-a' } });
  const core: Core = {
    env,
    config: { ...CONFIG, ...config },
    backends,
    epochs: () => [],
    mounts: testMounts({ env, store: barrier, outside }),
    memory: new Memory(),
    inFlight: createInFlight(env.clock),
    lockout: createLockout(env),
    leaseQuotas: new LeaseQuotas({ env, barrier, store: barrier, backends: () => backends }),
    store: barrier,
    barrier,
    seal,
    ceremonies: createCeremonies({
      env,
      ledger: barrier.ledger,
      seal,
      sealed: () => barrier.sealed(),
      createRootToken: (text) =>
        barrier.transact(async (tx) => {
          const root = { ...SPEC, policies: ['root'], ttlMs: 0, renewable: false };
          const spec = { ...root, ...(text !== undefined && { text }) };
          return (await createToken(tx, tokenDeps(core), spec)).text;
        }),
      async storeOperationToken(token) {
        operationTokens.push(token);
      },
    }),
    // The endpoints under test use only these parts of them.
    replication: replication as Core['replication'],
    events: new EventBus(() => core),
    backups: {} as Core['backups'],
    drills: {} as Core['drills'],
    audit: {
      request: async () => undefined,
      response: async () => undefined,
      refusal: async () => undefined,
      omitsRefusal: () => false,
      localRecord: async () => undefined,
      devices: () => [],
      isFailing: () => false,
      test: async () => undefined,
      takesAtOnce: () => true,
      writeRelayed: async () => false,
    } as unknown as Core['audit'],
    loggers: {
      levels: () => Object.fromEntries(levels),
      setLevel(level) {
        for (const name of levels.keys()) levels.set(name, level);
      },
      setLevelOf: (name, level) => levels.has(name) && levels.set(name, level) !== undefined,
      watch(level, format, take) {
        const watcher = (line: string) => take(`${level} ${format} ${line}`);
        watchers.add(watcher);
        return () => watchers.delete(watcher);
      },
    },
    routes: systemRoutes,
    metrics: (format) => ({
      contentType: format === 'json' ? 'application/json' : 'text/plain; version=0.0.4',
      text: format === 'json' ? '{"Gauges":[]}' : '# TYPE vault_core_unsealed gauge\n',
    }),
    hostInfo,
    ha: new SingleNode({ config: { ...CONFIG, ...config }, hostInfo }),
    nodeState(): NodeState {
      if (!initialized) return 'uninitialized';
      return barrier.sealed() ? 'sealed' : role;
    },
    knownRole: () => roleState(core.replication),
    identity: () => (barrier.sealed() ? undefined : { clusterId: 'c1', clusterName: 'vault-cluster-c1' }),
    activeSince: () => (barrier.sealed() ? undefined : Date.UTC(2024, 0, 2)),
    drain: (stop) => stop(),
    async stepDown() {
      stepDowns += 1;
    },
  };
  const all = [...systemRoutes, ...backends.flatMap((backend) => backend.routes), ...mounted];
  const routes = [
    ...new Map(all.map((one) => [`${one.endpoint.backend} ${one.endpoint.path}`, one])).values(),
  ];
  const handle = createPipeline({
    core,
    gate,
    router: createRouter(routes),
    help: (route, mount, path) => pathHelp(routes, route, mount, path, CONFIG.apiLevel),
  });

  async function ask(
    operation: OperationName,
    path: string,
    asked: RequestOptions = {},
  ): Promise<TestResponse> {
    const { query = {}, unauthenticatedMetrics = false, redacted = [], ...given } = asked;
    const request = testRequest({
      operation,
      method: METHODS[operation],
      path,
      query: Object.fromEntries(Object.entries(query).map(([name, value]) => [name, [value]])),
      remoteAddress: '192.0.2.1',
      listener: { statusEndpointsDisabled: false, unauthenticatedMetrics, redacted },
      ...given,
    });
    const answer = await handle(request);
    initialized = await barrier.initialized();
    const contentType = answer.headers['content-type'] ?? '';
    headers = answer.headers;
    // DER comes in base64.
    const sent = /pkix-|ocsp-/.test(contentType) ? toBase64(answer.body) : text(answer.body);
    const body = contentType === 'application/json' && sent !== '' ? JSON.parse(sent) : sent;
    return { status: answer.status, body, contentType, ...(answer.feed && { feed: answer.feed }) };
  }

  /** Initialises with 3 shares and threshold 2, and unseals. */
  async function open(): Promise<{ keys: readonly string[]; rootToken: string }> {
    const { body } = await ask('update', 'sys/init', { body: { secret_shares: 3, secret_threshold: 2 } });
    const { keys, root_token } = body;
    for (const key of keys.slice(0, 2)) await ask('update', 'sys/unseal', { body: { key } });
    return { keys, rootToken: root_token };
  }

  return {
    env,
    core,
    barrier,
    ask,
    write: (path: string, body: Json) => ask('update', path, { body }),
    open,
    operationTokens,
    /** The headers of the latest response. */
    headers: () => headers,
    stepDowns: () => stepDowns,
    /** Sends a line to every log subscriber, and returns their number. */
    log(line: string) {
      for (const watcher of watchers) watcher(line);
      return watchers.size;
    },
    become(next: typeof role) {
      role = next;
    },
    /** A token with this HCL as its only policy besides `default`. */
    tokenWith: (hcl: string) =>
      barrier.transact(async (tx) => {
        await putPolicy(tx, 'test', hcl);
        const { text: token } = await createToken(tx, tokenDeps(core), { ...SPEC, policies: ['test'] });
        return token;
      }),
  };
}

export type SystemNode = Awaited<ReturnType<typeof systemNode>>;

/** An unsealed `systemNode`. `ask` and `write` send the root token, and those of `node` none. */
export async function openNode(...options: Parameters<typeof systemNode>) {
  const node = await systemNode(...options);
  const { keys, rootToken } = await node.open();
  const ask = clientOf(node, rootToken);
  return { node, keys, rootToken, ask, write: (path: string, body: Json) => ask('update', path, { body }) };
}

/** Returns a function that sends requests, by default with `token`.  */
export function clientOf<Body = AnyJson>(node: SystemNode, token: string) {
  return async (operation: OperationName, path: string, asked: RequestOptions = {}) => {
    const { status, body } = await node.ask(operation, path, { token, ...asked });
    return { status, body: body as Body };
  };
}

/** Like `clientOf`, with the fields of a JSON body beside the status. */
export function flatClientOf<Answer>(node: SystemNode, token: string | undefined) {
  return async (operation: OperationName, path: string, asked: RequestOptions = {}) => {
    const { status, body } = await node.ask(operation, path, { token, ...asked });
    const fields = body === '' ? {} : typeof body === 'string' ? { body } : (body as object);
    return { ...fields, status } as Answer;
  };
}

/** Gives an unsealed node the real audit broker, whose devices pass their lines to `write`. */
export async function auditTo(
  { env, barrier, core }: SystemNode,
  write: AuditDevice['write'],
): Promise<void> {
  const openDevice = async () => testDevice(write);
  const audit = createAuditBroker({ env, store: barrier, openDevice, openLocalRecord: undefined });
  barrier.ledger.onChange((keys) => audit.changed(keys));
  await audit.start();
  Object.assign(core, { audit });
}

/** Asserts that a response has this status, and `message` as its only error. */
export function refused(answer: { status: number; body: unknown }, status: number, message: string): void {
  assert.deepEqual([answer.status, answer.body], [status, { errors: [message] }]);
}
