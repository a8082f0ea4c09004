/** Preloaded into a server: other processes seem to take all cores. Each check of them is logged. */
import { syncBuiltinESMExports } from 'node:module';
import os from 'node:os';

const cores = os.cpus();
os.availableParallelism = () => cores.length;
os.cpus = () => {
  process.stderr.write('looked at the cores\n');
  return cores.map((core) => ({ ...core, times: { ...core.times, user: 2 * performance.now() } }));
};
syncBuiltinESMExports();
