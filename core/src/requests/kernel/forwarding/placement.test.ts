import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { OperationName } from '@holdfast/api';
import { BACKENDS } from '../../../backends/backends.ts';
import { handlersOf } from '../../../node/handlers.ts';
import { placementOf } from '../routing/route-request.ts';

const OPERATIONS = handlersOf(BACKENDS).routes.flatMap(({ endpoint, subject, serving }) =>
  Object.entries(endpoint.operations).map(([name, declaration]) => ({
    endpoint,
    declaration,
    hasSubject: subject !== undefined,
    isWrite: name !== 'read' && name !== 'list',
    name: `${name} ${endpoint.backend}/${endpoint.path}`,
    placement: placementOf({ mount: { local: false }, route: { endpoint, serving } }, name as OperationName),
  })),
);

const namesOf = (chosen: typeof OPERATIONS) => chosen.map(({ name }) => name);

test('every write of sys/ that may change stored data declares where it runs on a performance secondary', () => {
  const unclassified = OPERATIONS.filter(
    ({ endpoint, declaration, isWrite }) =>
      endpoint.backend === 'sys' &&
      isWrite &&
      !declaration.outsideTransaction &&
      !/^(?:replication|storage)\//.test(endpoint.path) &&
      declaration.onPerformanceSecondary === undefined,
  );
  assert.deepEqual(
    namesOf(unclassified),
    [],
    'declare onPerformanceSecondary on these operations; Placement in api/src/endpoint.ts explains the values',
  );
});

test("nothing that acts on the primary's own cluster, tokens or leases is forwarded", () => {
  const own =
    /^\w+ (?:cubbyhole\/|token\/(?!roles\/)|sys\/(?:replication|storage|leases|wrapping|raw|re[nv]|rekey|rotate))/;
  const wrong = OPERATIONS.filter(
    ({ name, declaration, placement }) =>
      placement !== 'local' && (declaration.outsideTransaction || (placement !== 'refuse' && own.test(name))),
  );
  assert.deepEqual(
    namesOf(wrong),
    [],
    'declare onPerformanceSecondary as local or refuse on these operations',
  );
});

test('a forwarded operation of sys/ or identity/ that names a mount says which', () => {
  const namesMount = ({ endpoint: { backend, fields } }: (typeof OPERATIONS)[number]) =>
    backend === 'sys'
      ? ['path', 'mount', 'from'].some((name) => name in fields)
      : backend === 'identity' && 'mount_accessor' in fields;
  const forwarded = OPERATIONS.filter((one) => one.placement === 'forward' && namesMount(one));
  assert.ok(forwarded.length > 20);
  assert.deepEqual(
    namesOf(forwarded.filter(({ hasSubject }) => !hasSubject)),
    [],
    'wrap these routes in withSubject of model/logical/context.ts, so that the primary can apply its paths filter',
  );
});
