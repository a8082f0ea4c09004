/**
 * Sets the name under which the operating system shows this process. `pidof vault`, `pgrep -x vault` and `ps` read it. By default
 * it would be the name of one of Node's threads.
 */
import { writeFileSync } from 'node:fs';

/** A flag whose value is a secret: other users of the machine may read a process's command line. */
const SECRET_FLAG = /^(--?dev-root-token-id)(=.*)?$/s;

/** Shows the process as `name`, followed by `args` in full listings. */
export function showProcessAs(name: string, args: readonly string[]): void {
  process.title = [name, ...withoutSecrets(args)].join(' ');
  try {
    // The title also names the main thread, truncated to 15 characters, and `pidof` looks for the bare name there.
    writeFileSync('/proc/self/comm', name);
  } catch {
    // Only Linux has it, and only where /proc is mounted. Elsewhere the title has to suffice.
  }
}

function withoutSecrets(args: readonly string[]): readonly string[] {
  return args.map((arg, index) => {
    const flag = SECRET_FLAG.exec(arg);
    if (flag !== null && flag[2] !== undefined) return `${flag[1]}=***`;
    return SECRET_FLAG.test(args[index - 1] ?? '') && !(args[index - 1] ?? '').includes('=') ? '***' : arg;
  });
}
