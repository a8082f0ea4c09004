import assert from 'node:assert/strict';
import { test } from 'node:test';
import { reserveFor } from './reserve.ts';

test("a listener with a chroot has the reserve of health checks, and not the operators'", () => {
  const has = (url: string, chroot?: string) => reserveFor({ method: 'GET', url, headers: {} }, chroot) > 0;
  assert.deepEqual(
    [has('/v1/sys/mounts'), has('/v1/sys/mounts', 'red/'), has('/v1/sys/health', 'red/')],
    [true, false, true],
  );
});
