/** Runs ssh on the terminal of this process. */
import { constants } from 'node:os';
import type { ExitCode } from '../../command.ts';
import type { Environment } from '../../environment.ts';
import { Failure } from '../../failure.ts';
import { fileCause } from '../../input/file-cause.ts';
import type { SshCall } from './flags.ts';

/** These signals are forwarded to ssh, so that the credential is cleaned up after it exits. */
const FORWARDED_SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;

/** Returns the command line of ssh, with the `own` options before the user's. */
export function sshArguments({ flags, args }: SshCall, own: readonly string[]): readonly string[] {
  const settings = {
    StrictHostKeyChecking: flags['strict-host-key-checking'],
    UserKnownHostsFile: flags['user-known-hosts-file'],
  };
  const options = Object.entries(settings).flatMap(([name, value]) =>
    value === '' ? [] : ['-o', `${name}=${value}`],
  );
  return [flags['ssh-executable'], ...own, ...options, ...args];
}

/** Runs the program, and returns its exit code. Throws Failure 2 when it does not start. */
export async function runSession(
  [program = '', ...args]: readonly string[],
  env: Environment,
): Promise<ExitCode> {
  const child = process
    .getBuiltinModule('node:child_process')
    .spawn(program, args, { stdio: 'inherit', env });
  const passOn = (signal: NodeJS.Signals): void => void child.kill(signal);
  for (const signal of FORWARDED_SIGNALS) process.on(signal, passOn);
  try {
    return await new Promise((resolve, reject) => {
      child.once('error', (error) => reject(new Failure(2, `failed to run ${program}: ${fileCause(error)}`)));
      // Scripts want the code of the remote command, whichever it is, and the launcher takes any.
      child.once('exit', (code, signal) =>
        resolve((signal ? 128 + constants.signals[signal] : code) as ExitCode),
      );
    });
  } finally {
    for (const signal of FORWARDED_SIGNALS) process.off(signal, passOn);
  }
}
