/**
 * Kills a test process that exceeds its time limit, with the processes that it started. Node's `--test-timeout` cannot: it is a timer
 * inside the process, which ends neither a blocked thread nor a server that keeps the process or its output open.
 * Only on Linux does it find the other processes.
 */
import { allProcesses, familyOf, outputsOf, procFile, signalIfAlive } from './processes.ts';

/** Watches `pid`, whose outputs are sockets of its own, until the result is disposed. `onKilled` gets the names of the processes. */
export function watchdog(
  pid: number,
  limitMs: number,
  onKilled: (names: readonly string[]) => void,
): Disposable {
  // The runner waits until every process has closed them, also an orphan that is no longer a descendant.
  const outputs = outputsOf(pid);
  return setTimeout(() => {
    const holders = allProcesses().filter((other) => outputsOf(other).some((one) => outputs.includes(one)));
    onKilled([...new Set(holders.length > 0 ? holders.flatMap(familyOf) : [pid])].map(kill));
  }, limitMs);
}

function kill(pid: number): string {
  const name = procFile(pid, 'comm').trim();
  signalIfAlive(pid, 'SIGKILL');
  return name;
}
