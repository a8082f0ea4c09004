import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { BackendName } from '@holdfast/api';
import { createRouter } from '@holdfast/core/requests/kernel/routing/path-router';
import { declared } from '../endpoints.ts';
import { DOCUMENTED_PATHS, knownPaths } from './known-paths.ts';
import { coverageTable } from './page.ts';

test('no path that the router knows is called missing', async () => {
  const endpoints = new Set((await declared()).map(({ endpoint }) => endpoint));
  const router = createRouter([...endpoints].map((endpoint) => ({ endpoint, handlers: {} })));
  const missing = `\n${await coverageTable()}`.split('\n## ').flatMap((section) => {
    const backend = section.slice(0, section.indexOf('\n')) as BackendName;
    return [...section.matchAll(/^\| `(.*)` \| \*\*no\*\*/gm)].map(([, path = '']) => ({ backend, path }));
  });
  assert.ok(missing.length > 0);
  const served = missing.filter(({ backend, path }) => router.find(backend, path) !== undefined);
  assert.deepEqual(served, []);
});

test('engines and auth methods have every documented operation, save Duo, Okta and PingID, and CMAC', async () => {
  const endpoints = new Set((await declared()).map(({ endpoint }) => endpoint));
  const router = createRouter([...endpoints].map((endpoint) => ({ endpoint, handlers: {} })));
  const exempt = /^(?:sys|transit cmac|identity mfa\/method\/(?:duo|okta|pingid))\b/;
  const wanted = knownPaths(DOCUMENTED_PATHS).filter(
    ({ backend, path }) => !exempt.test(`${backend} ${path}`),
  );
  const missing = wanted.filter(({ backend, path, operations }) => {
    const here = router.find(backend as BackendName, path)?.route.endpoint.operations ?? {};
    return operations.some((operation) => !(operation in here));
  });
  assert.ok(wanted.length > 0);
  assert.deepEqual(missing, []);
});
