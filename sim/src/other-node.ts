/**
 * Runs the simulation under a Node.js release line other than the pinned one. That release is a separate package
 * (sim/other-node), because two versions of one package cannot both be `node` in one tree. It is installed on first use.
 */
import { spawn } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const FOLDER = fileURLToPath(new URL('../other-node/', import.meta.url));
const NODE = join(FOLDER, 'node_modules', 'node', 'bin', 'node');
const MAIN = fileURLToPath(new URL('./main.ts', import.meta.url));

/** The version of the other Node.js. */
export const OTHER_NODE: string = (
  JSON.parse(readFileSync(join(FOLDER, 'package.json'), 'utf8')) as { dependencies: { node: string } }
).dependencies.node;

/** Lines of `seed hash` for the swarm worlds `first` to `last`. */
export async function hashesUnderOtherNode(first: number, last: number): Promise<readonly string[]> {
  if (!existsSync(NODE)) {
    await run('npm', ['ci', '--no-audit', '--no-fund', '--loglevel=error', '--workspaces=false'], FOLDER);
  }
  const output = await run(NODE, [MAIN, '--hash', `${first}..${last}`], FOLDER);
  return output.trim().split('\n');
}

function run(command: string, args: readonly string[], cwd: string): Promise<string> {
  return new Promise((resolve, reject) => {
    const env = { ...process.env, NODE_NO_WARNINGS: '1' };
    const child = spawn(command, args, { cwd, env, stdio: ['ignore', 'pipe', 'inherit'] });
    let output = '';
    child.stdout.on('data', (chunk: Buffer) => {
      output += chunk.toString('utf8');
    });
    child.on('error', reject);
    child.on('close', (code) => {
      if (code === 0) resolve(output);
      else reject(new Error(`${command} ended with ${code}`));
    });
  });
}
