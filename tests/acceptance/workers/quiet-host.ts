/** Preloaded into a server: it sees no CPU time of other processes, such as the tests' own. */
import { syncBuiltinESMExports } from 'node:module';
import os from 'node:os';

const cores = os.cpus();
os.cpus = () => cores;
syncBuiltinESMExports();
