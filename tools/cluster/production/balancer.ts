/** HAProxy with the generated configuration. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { dirname } from 'node:path';
import { needPrograms } from '../../need.ts';
import { ExitWatch } from '../exit-watch.ts';

/** Returns the function that stops it. */
export function startBalancer(configFile: string): () => Promise<void> {
  needPrograms('haproxy');
  const child = spawn('haproxy', ['-db', '-f', configFile], {
    cwd: dirname(configFile),
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  let log = '';
  child.stderr.on('data', (chunk: Buffer) => {
    log += chunk;
  });
  const watch = new ExitWatch(child, 'HAProxy', () => log);
  const exited = once(child, 'exit');
  return async () => {
    watch.kill('SIGKILL');
    await exited;
  };
}
