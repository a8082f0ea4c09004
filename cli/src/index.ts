/**
 * Entry point of the CLI. The launcher calls `main` with the arguments and sets the exit code it gives:
 *
 *   process.exitCode = await main(process.argv.slice(2));
 *
 * Imports nothing of the command line before it knows what is asked: a script may call us a hundred times.
 */
import { writeSync } from 'node:fs';
import { versionText } from './release.ts';

const VERSION_ARGUMENTS: readonly string[] = ['version', '-v', '-version', '--version'];

/** Runs a command line with the real terminal; returns the exit code. */
export async function main(args: readonly string[]): Promise<number> {
  const { env } = process;
  const program = programName(env['HOLDFAST_ARGV0'] ?? process.argv[1] ?? '');
  const line = env['COMP_LINE'];
  if (line === undefined && args.length === 1 && VERSION_ARGUMENTS.includes(args[0] ?? '')) {
    if (tryWriteSync(`${versionText(env, program)}\n`)) return 0;
  }
  const { nodeHost } = await import('./node-host.ts');
  const host = nodeHost();
  if (line !== undefined) {
    const { complete } = await import('./completion/complete.ts');
    host.stdout.write((await complete(line)).map((word) => `${word}\n`).join(''));
    return 0;
  }
  if (args.some((arg) => arg.includes('\uFFFD'))) {
    const { damageIn } = await import('./input/damaged-arguments.ts');
    const damage = damageIn(args);
    if (damage !== undefined) {
      host.stderr.write(`${damage}\n`);
      return 1;
    }
  }
  const { run } = await import('./run.ts');
  return run(host, program, args);
}

/** Writes to stdout synchronously. False when it accepts nothing now: a full non-blocking pipe, or a closed one. */
function tryWriteSync(text: string): boolean {
  try {
    return writeSync(1, text) > 0;
  } catch {
    return false;
  }
}

/** `vault` when called by that name, else `holdfast`. */
function programName(path: string): string {
  const name = path.slice(path.lastIndexOf('/') + 1);
  return name.replace(/\.\w+$/, '') === 'vault' ? 'vault' : 'holdfast';
}
