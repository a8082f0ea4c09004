/** Preloaded into each test file: enforces the limits of its tier, and removes two sources of overhead. */
import hooks from 'node:async_hooks';
import { enableCompileCache } from 'node:module';
import { join, resolve } from 'node:path';
import { forbidRealIo } from './memory-only.ts';
import { familyOf, signalIfAlive } from './processes.ts';

const root = join(import.meta.dirname, '..');

// Otherwise every file strips and compiles the same sources anew, for a second and more.
// The fuzzer is guided by coverage, which V8 counts less exactly in cached code.
if (!resolve(process.argv[1] ?? '').startsWith(join(root, 'tests', 'proof', 'fuzz'))) {
  enableCompileCache(join(root, 'node_modules', '.cache', 'holdfast'));
}

// The runner attributes every promise to its test, which takes two thirds of the time of a test that runs a server. A rejection
// that nobody handles still fails its file; `node --test FILE` also names the test.
const { createHook } = hooks;
hooks.createHook = (callbacks) => createHook({ ...callbacks, trackPromises: false } as typeof callbacks);

// Node's runner needs real timers, and takes them when it is loaded.
await import('node:test');
const tier = process.env['HOLDFAST_TEST_TIER'];
if (tier !== 'system') forbidRealIo({ mayStartProcesses: tier === 'slow' });
// An error before the first test ends the process without its `after` hooks.
else
  process.on('uncaughtExceptionMonitor', () => {
    for (const pid of familyOf(process.pid).slice(1)) signalIfAlive(pid, 'SIGKILL');
  });
