import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { NodeState, OperationName } from '@holdfast/api';
import { BACKENDS } from '../../../backends/backends.ts';
import type { Route } from '../../../model/logical/context.ts';
import { handlersOf } from '../../../node/handlers.ts';
import type { SuccessorPort } from '../../../replication/dr/forwarding.ts';
import { createRouter } from './path-router.ts';
import { routeHead } from './route-head.ts';
import { type RoutedRequest, type RoutingFacts, routeRequest } from './route-request.ts';

const { routes } = handlersOf(BACKENDS);
const router = createRouter(routes);

function located(route: Route, operation: OperationName, local = false): RoutedRequest {
  const { backend, path, operations } = route.endpoint;
  return {
    path: `${backend}/${path}`,
    operation,
    declaration: operations[operation],
    target: { route, mount: { local } },
  };
}

/** Each line has an operation, a backend, a path, "local" for a local mount, and then the outcome for each of `columns`. */
function assertTable(columns: readonly RoutingFacts[], table: string): void {
  for (const line of table.trim().split('\n')) {
    const [asked = '', ...expected] = line.split('|').map((cell) => cell.trim());
    const [operation, backend = '', path = '', local] = asked.split(' ');
    const route = router.find(backend, path)?.route ?? assert.fail(asked);
    const request = located(route, operation as OperationName, local !== undefined);
    const outcomes = columns.map((facts) => {
      const routing = routeRequest(request, facts);
      if (routing.kind === 'serve') return routing.placement ?? 'serve';
      return routing.kind === 'refuse' ? routing.reason : routing.kind;
    });
    assert.deepEqual([asked, ...outcomes], [asked, ...expected]);
  }
}

const alone = (state: Exclude<NodeState, 'standby'>): RoutingFacts => ({ node: state, cluster: state });
const onWorker = (facts: RoutingFacts): RoutingFacts => ({ ...facts, isWorker: true });
const onSecondary = (facts: RoutingFacts): RoutingFacts => ({ ...facts, isPerformanceSecondary: true });

const ACTIVE = alone('active');
const STANDBY: RoutingFacts = { node: 'standby', cluster: 'active' };
const READING: RoutingFacts = { ...STANDBY, servesReads: true };
const SERVING = [ACTIVE, onWorker(ACTIVE), READING, onWorker(READING)];
/** Only its presence matters here. */
const PORT = { apiAddress: 'https://new-primary' } as SuccessorPort;

test('the state of node and cluster decides between serving, forwarding and refusing', () => {
  assertTable(
    [
      { ...ACTIVE, leaseLapsed: true },
      alone('sealed'),
      alone('fenced'),
      STANDBY,
      { ...STANDBY, cluster: 'dr-secondary' },
    ],
    `read kv-v1 a                             | lease-lapsed | sealed | fenced | active-node | active-node
     update sys wrapping/unwrap               | serve        | sealed | fenced | active-node | active-node
     update sys replication/dr/primary/demote | serve        | sealed | serve  | active-node | active-node
     read sys host-info                       | serve        | sealed | fenced | serve       | dr-secondary`,
  );
});

test('a former primary forwards to its successor every request that is not about itself', () => {
  assertTable(
    ([undefined, PORT, 'unreachable'] as const).map((successor) => ({ ...alone('dr-secondary'), successor })),
    `read kv-v1 a               | dr-secondary | successor    | successor-unreachable
     update sys wrapping/unwrap | dr-secondary | successor    | successor-unreachable
     read sys host-info         | dr-secondary | dr-secondary | dr-secondary
     read sys health            | serve        | serve        | serve`,
  );
});

test('a worker of a standby node serves what both a worker and a standby node may', () => {
  assertTable(
    SERVING,
    `read kv-v1 a             | serve | serve       | standby-read | standby-read
     update transit encrypt/k | serve | serve       | standby-read | standby-read
     update kv-v1 a           | serve | serve       | active-node  | main-thread
     update token create      | serve | serve       | active-node  | main-thread
     update approle login     | serve | serve       | active-node  | main-thread
     read approle role/r      | serve | main-thread | standby-read | main-thread
     read sys mounts          | serve | main-thread | standby-read | main-thread
     update transit keys/k    | serve | main-thread | active-node  | main-thread
     read sys audit           | serve | main-thread | active-node  | main-thread
     read sys health          | serve | main-thread | serve        | main-thread`,
  );
});

test('on a performance secondary only the main thread of the active node writes, or calls the primary', () => {
  assertTable(
    SERVING.map(onSecondary),
    `read kv-v1 a                | serve               | serve       | standby-read | standby-read
     update kv-v1 a              | performance-primary | main-thread | active-node  | main-thread
     update kv-v1 a local        | local               | main-thread | active-node  | main-thread
     read transit backup/k       | performance-primary | main-thread | active-node  | main-thread
     read transit backup/k local | local               | local       | standby-read | standby-read
     update approle login        | serve               | main-thread | active-node  | main-thread
     update sys mounts/m         | forward             | main-thread | active-node  | main-thread`,
  );
});

test('a request that is forwarded by its path alone would also be forwarded by its endpoint', () => {
  for (const route of routes) {
    for (const operation of Object.keys(route.endpoint.operations) as OperationName[]) {
      const request = located(route, operation);
      const { path, declaration } = request;
      const head = { path, operation, declaration: path.startsWith('sys/') ? declaration : undefined };
      for (const facts of [STANDBY, ...SERVING, ...SERVING.map(onSecondary)]) {
        const early = routeRequest(head, facts);
        if (early.kind !== 'serve' && early.kind !== 'standby-read')
          assert.deepEqual(routeRequest(request, facts), early, `${operation} ${path}`);
      }
    }
  }
});

test('a standby node routes by method and path, and tries a read only once', () => {
  for (const [method, path, first, afterwards] of [
    ['GET', 'sys/health', 'about-node', 'about-node'],
    ['GET', 'sys/policies/acl', 'standby-read', 'active-node'],
    ['POST', 'transit/encrypt/k', 'standby-read', 'active-node'],
    ['POST', 'sys/mounts/m', 'active-node', 'active-node'],
    ['DELETE', 'kv/a', 'active-node', 'active-node'],
  ] as const) {
    const head = { method, path, noForwarding: false };
    assert.equal(routeHead(router, head, true), first);
    assert.equal(routeHead(router, { ...head, declined: true }, true), afterwards);
    assert.equal(routeHead(router, head, false), afterwards);
  }
});
