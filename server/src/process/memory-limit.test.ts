import assert from 'node:assert/strict';
import { test } from 'node:test';
import { cgroupLimits } from './memory-limit.ts';

const limitsIn = (files: Readonly<Record<string, string>>) => cgroupLimits((path) => files[path] ?? '');

test('the limit of a parent slice counts', () => {
  const v2 = {
    '/proc/self/cgroup': '0::/a.slice/holdfast.service\n',
    '/sys/fs/cgroup/a.slice/memory.max': '1000\n',
    '/sys/fs/cgroup/a.slice/holdfast.service/memory.max': 'max\n',
  };
  const v1 = {
    '/proc/self/cgroup': '5:cpu:/b\n4:memory:/a.slice/holdfast.service\n',
    '/sys/fs/cgroup/memory/a.slice/memory.limit_in_bytes': '2000\n',
  };
  assert.deepEqual([v2, v1, {}].map(limitsIn), [[1000], [2000], []]);
});
