/** Runs the machine's programs for the tests that install Holdfast. */
import { type ExecFileSyncOptions, execFileSync } from 'node:child_process';
import { delimiter } from 'node:path';
import { ROOT } from '../../tools/layers.ts';
import type { User } from './failover.ts';

/** `nobody`: has a name, and owns nothing. */
export const NOBODY: User = { uid: 65_534, gid: 65_534 };

/** Runs a program to completion and returns its output. Throws with that output if it fails. */
export function runProgram(file: string, args: readonly string[], options: ExecFileSyncOptions = {}): string {
  return execFileSync(file, args, {
    stdio: ['ignore', 'pipe', 'inherit'],
    maxBuffer: 1e8,
    ...options,
  }).toString();
}

/** Runs npm as an ordinary user of this machine would, on the machine's own Node.js. */
export function npm(home: string, args: readonly string[]): string {
  const path = (process.env['PATH'] ?? '').split(delimiter).filter((folder) => !folder.startsWith(ROOT));
  const registry = runProgram('npm', ['config', 'get', 'registry'], { cwd: '/' }).trim();
  // `npm run` hands its own settings on, the folder of root's cache among them.
  const own = Object.entries(process.env).filter(([name]) => !name.toLowerCase().startsWith('npm_'));
  const env = {
    ...Object.fromEntries(own),
    PATH: path.join(delimiter),
    HOME: home,
    npm_config_registry: registry,
  };
  return runProgram('npm', [...args, '--no-audit', '--no-fund', '--loglevel=error'], {
    ...NOBODY,
    cwd: home,
    env,
  });
}
