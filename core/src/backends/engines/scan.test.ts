import assert from 'node:assert/strict';
import { test } from 'node:test';
import { testEnv } from '../../base/testing/env.ts';
import type { Context } from '../../model/logical/context.ts';
import type { MountInstance } from '../../model/logical/instance.ts';
import { SCAN_NAMES_MAX } from '../../model/logical/page.ts';
import { ROOT_ACL } from '../../model/policy/compile.ts';
import { scanSecrets } from './scan.ts';

test('a scan over the limit is refused, not truncated, and works in pages', async () => {
  const endless = {
    scan: async (_prefix: string, length: number, after: string) =>
      Array.from({ length }, (_, n) => String(Number(after) + n + 1).padStart(7, '0')),
  };
  const instance = {
    store: { read: (work: () => unknown) => work() },
    view: () => endless,
  } as unknown as MountInstance;
  const asRoot = {
    caller: { acl: ROOT_ACL },
    request: {},
    mount: { path: 'kv/', type: 'kv', options: {} },
  } as unknown as Pick<Context, 'caller' | 'request' | 'mount'>;
  const scan = (limit: number) =>
    scanSecrets(
      { env: testEnv(), instance, ...asRoot, fields: { path: '', after: '', limit } },
      { areas: [''] },
    );
  await assert.rejects(scan(0), { status: 400, message: /"limit" of at most 100000/ });
  assert.equal(new Set((await scan(SCAN_NAMES_MAX)).data?.['keys'] as string[]).size, SCAN_NAMES_MAX);
});
