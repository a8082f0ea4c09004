/** HAProxy, in front of the servers of a test. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { dirname } from 'node:path';
import { needPrograms } from '../../need.ts';
import { Daemon } from '../daemon.ts';
import { ExitWatch } from '../exit-watch.ts';
import { type Cleanup, Workspace } from '../workspace.ts';

/** Starts it with the generated configuration. Returns the function that stops it. */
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

/** Starts it with a configuration of the test's own. */
export function startHaproxy(
  t: Cleanup,
  configuration: string,
  isReady?: () => Promise<unknown>,
): Promise<Daemon> {
  needPrograms('haproxy');
  const workspace = new Workspace(t, 'balancer');
  return new Daemon(workspace, ['haproxy', '-db', '-f', workspace.write('haproxy.cfg', configuration)]).start(
    isReady,
  );
}
