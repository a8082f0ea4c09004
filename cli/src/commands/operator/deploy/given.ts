/**
 * Reads the arguments of a `deploy` command: the description (the file that describes the deployment), and the directory of the
 * generated files.
 */
import type { Description } from '@holdfast/server/deploy/description';
import { exactly } from '../../../arguments.ts';
import { Failure } from '../../../failure.ts';
import { flags } from '../../../flags/flag.ts';

export const outFlag = flags({
  out: {
    kind: 'string',
    nonEmpty: true,
    usage: 'The directory of the generated files. The default is that of the description.',
  },
});

export async function givenDeployment(
  args: readonly string[],
  out: string,
): Promise<{ readonly description: Description; readonly folder: string }> {
  const file = exactly(1, args);
  // Not static imports: clients start without loading any of the server.
  const { readDescription } = await import('@holdfast/server/deploy/read-description');
  const { deploymentFolder } = await import('@holdfast/server/deploy/layout');
  return { description: await orRefused(() => readDescription(file)), folder: deploymentFolder(file, out) };
}

/** Ends the command with exit code 1 if `work` finds errors in the description or its files. */
export async function orRefused<T>(work: () => T | Promise<T>): Promise<T> {
  const { ConfigError } = await import('@holdfast/server/config/findings');
  try {
    return await work();
  } catch (error) {
    throw error instanceof ConfigError ? new Failure(1, [...new Set(error.problems)].join('\n')) : error;
  }
}
