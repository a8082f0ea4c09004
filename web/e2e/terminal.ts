/** A terminal beside the browser: runs what was copied, as it was copied. */
import { spawn } from 'node:child_process';
import { delimiter, join } from 'node:path';
import type { Site } from '../../tools/cluster/builder.ts';
import { expectExit, resultOf } from '../../tools/cluster/cli.ts';
import { ROOT } from '../../tools/layers.ts';

/** Runs a line by a shell that knows our command line and `site`; gives what it printed. Throws Error when it fails. */
export async function runLine(line: string, site: Site, token = site.rootToken): Promise<string> {
  const PATH = `${join(ROOT, 'bin')}${delimiter}${process.env['PATH'] ?? ''}`;
  const env = { ...process.env, ...site.node.clientEnv(token), PATH };
  const child = spawn('/bin/sh', ['-c', line], { env, stdio: ['ignore', 'pipe', 'pipe'] });
  return expectExit(await resultOf(child)).stdout;
}
