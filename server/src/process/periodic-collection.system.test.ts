import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';
import { V8_FLAGS } from './v8-flags.ts';

test('an idle process closes a storage file that nothing refers to', () => {
  const code = `
    const { DiskFile } = await import('${import.meta.resolve('../storage/disk-file.ts')}');
    const { DirectReads } = await import('${import.meta.resolve('../storage/direct-reads.ts')}');
    const { collectPeriodically } = await import('${import.meta.resolve('./periodic-collection.ts')}');
    const descriptor = fs.openSync(process.execPath);
    (() => void new DiskFile(descriptor, 'abandoned', new DirectReads(() => 0)))();
    collectPeriodically(100);
    setInterval(() => fs.existsSync('/proc/self/fd/' + descriptor) || process.exit(0), 500);`;
  const { status, stderr } = spawnSync(process.execPath, [...V8_FLAGS, '-e', code], {
    encoding: 'utf8',
    timeout: 90_000,
    killSignal: 'SIGKILL',
  });
  assert.equal(status, 0, stderr);
});
