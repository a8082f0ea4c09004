/** Loaded before each test file. Without it every file strips and compiles the same sources anew, for a second and more. */
import { enableCompileCache } from 'node:module';
import { join, resolve } from 'node:path';

const root = join(import.meta.dirname, '..');

// The fuzzer is guided by coverage, which V8 counts less exactly in cached code.
if (!resolve(process.argv[1] ?? '').startsWith(join(root, 'fuzz'))) {
  enableCompileCache(join(root, 'node_modules', '.cache', 'holdfast'));
}
