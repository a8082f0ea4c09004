import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { NodeState, OperationDeclaration } from '@holdfast/api';
import type { SuccessorPort } from '../../../replication/dr/forwarding.ts';
import { type RoutedRequest, type RoutingFacts, routeRequest } from './route-request.ts';

const declared = (path: string, states?: readonly NodeState[]): RoutedRequest => ({
  path,
  declaration: { summary: '', access: 'token', ...(states && { states }) } satisfies OperationDeclaration,
});

const REQUESTS = [
  { path: 'secret/a', declaration: undefined },
  declared('sys/wrapping/unwrap'),
  declared('sys/replication/dr/primary/demote', ['active', 'fenced']),
  declared('sys/loggers', ['active', 'standby']),
];

/** Only its identity matters here. */
const PORT = { apiAddress: 'https://new-primary' } as SuccessorPort;

function outcome(request: RoutedRequest, facts: RoutingFacts): string {
  const routing = routeRequest(request, facts);
  if (routing.kind === 'forward') return routing.to === PORT ? '→ successor' : `→ ${routing.to}`;
  return routing.kind === 'serve' ? 'serve' : routing.reason;
}

const SECONDARY = { node: 'dr-secondary', cluster: 'dr-secondary' } as const;
const TO_ACTIVE = '→ active-node';

const TABLE: readonly (readonly [RoutingFacts, readonly string[]])[] = [
  [{ node: 'active', cluster: 'active' }, ['serve', 'serve', 'serve', 'serve']],
  [{ node: 'active', cluster: 'active', leaseLapsed: true }, ['lease-lapsed', 'serve', 'serve', 'serve']],
  [{ node: 'sealed', cluster: 'sealed' }, ['sealed', 'sealed', 'sealed', 'sealed']],
  [{ node: 'fenced', cluster: 'fenced' }, ['fenced', 'fenced', 'serve', 'fenced']],
  [{ node: 'standby', cluster: 'active' }, [TO_ACTIVE, TO_ACTIVE, TO_ACTIVE, 'serve']],
  [{ node: 'standby', cluster: 'dr-secondary' }, [TO_ACTIVE, TO_ACTIVE, TO_ACTIVE, 'dr-secondary']],
  [SECONDARY, ['dr-secondary', 'dr-secondary', 'dr-secondary', 'dr-secondary']],
  [{ ...SECONDARY, successor: PORT }, ['→ successor', '→ successor', 'dr-secondary', 'dr-secondary']],
  [
    { ...SECONDARY, successor: 'unreachable' },
    ['successor-unreachable', 'successor-unreachable', 'dr-secondary', 'dr-secondary'],
  ],
];

test('the declaration and the node state decide between serving, forwarding and refusing', () => {
  for (const [facts, expected] of TABLE) {
    const outcomes = REQUESTS.map((request) => outcome(request, facts));
    assert.deepEqual(outcomes, expected, JSON.stringify(facts));
  }
});
