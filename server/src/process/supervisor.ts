/**
 * Notifies systemd of the server's state (sd_notify): ready, reloading, stopping, one line of status, and watchdog pings.
 *
 * Every message is sent from the event loop that serves requests. A blocked loop sends none, and systemd's watchdog restarts the
 * server.
 */

import { messageOf } from '@holdfast/api/values';
import type { Log } from '@holdfast/core/base/env';
import type { Datagrams } from './datagrams.ts';

export type Supervisor = {
  /** Reports that the listeners accept connections. `status` returns the line that is shown from now on. */
  ready(status: () => string): void;
  reloading(): void;
  /** Reports that the reload has finished, successfully or not. */
  reloaded(): void;
  stopping(): void;
  /** Sets the log for errors in reaching the service manager. */
  setLog(log: Log): void;
};

/** How often the status is polled, ms. */
const STATUS_MS = 1000;
/** During startup, each message extends systemd's timeout by this much, microseconds. */
const START_USEC_MORE = 60_000_000;
/** The most messages that wait while systemd's queue is full. It reads them within milliseconds. */
const MESSAGES_WAITING_MAX = 64;

/** Opens the notification channel to the service manager. Without a service manager (no `NOTIFY_SOCKET`) nothing is sent. */
export async function openSupervisor(
  environment: Readonly<Record<string, string | undefined>>,
  pid: number,
): Promise<Supervisor> {
  const address = environment['NOTIFY_SOCKET'] ?? '';
  const errorLog = new DeferredErrorLog();
  const datagrams = address === '' ? undefined : await datagramsTo(address, errorLog);
  return supervise(datagrams, watchdogMs(environment, pid), errorLog);
}

/** Holds one error until the log is open, which is after the first message is sent. */
class DeferredErrorLog {
  #problem: string | undefined;
  #log: Log | undefined;

  add(error: unknown): void {
    if (this.#problem !== undefined) return;
    this.#problem = messageOf(error);
    this.#logProblem();
  }

  sendTo(log: Log): void {
    this.#log = log;
    this.#logProblem();
  }

  #logProblem(): void {
    if (this.#problem === undefined) return;
    this.#log?.write('warn', 'could not notify systemd of the server status', { reason: this.#problem });
  }
}

async function datagramsTo(address: string, errorLog: DeferredErrorLog): Promise<Datagrams | undefined> {
  try {
    const { openDatagrams } = await import('./datagrams.ts');
    return openDatagrams(address);
  } catch (error) {
    // The server keeps serving, for as long as systemd lets it.
    errorLog.add(error);
    return undefined;
  }
}

/** The ping interval: half of systemd's timeout, as it advises. Undefined if it does not watch this process. */
export function watchdogMs(
  environment: Readonly<Record<string, string | undefined>>,
  pid: number,
): number | undefined {
  const microseconds = Number(environment['WATCHDOG_USEC'] ?? '');
  const watched = environment['WATCHDOG_PID'] ?? '';
  if (!Number.isSafeInteger(microseconds) || microseconds <= 0) return undefined;
  if (watched !== '' && watched !== String(pid)) return undefined;
  return Math.max(1, Math.floor(microseconds / 2000));
}

function supervise(
  datagrams: Datagrams | undefined,
  aliveMs: number | undefined,
  errorLog: DeferredErrorLog,
): Supervisor {
  const waiting: string[] = [];
  const send = (...lines: string[]): void => {
    if (datagrams === undefined) return;
    if (lines.length > 0 && waiting.length < MESSAGES_WAITING_MAX) waiting.push(lines.join('\n'));
    try {
      while (waiting[0] !== undefined && datagrams.send(waiting[0])) waiting.shift();
    } catch (error) {
      waiting.length = 0;
      errorLog.add(error);
    }
  };
  let phase: 'starting' | 'running' | 'reloading' | 'stopping' = 'starting';
  let shown = '';
  let status = (): string => 'Starting';
  const show = (): void => {
    if (phase === 'starting') send(`EXTEND_TIMEOUT_USEC=${START_USEC_MORE}`);
    const next = phase === 'stopping' ? shown : status();
    if (next === shown) send();
    else send(`STATUS=${next}`);
    shown = next;
  };
  if (datagrams !== undefined) {
    show();
    setInterval(show, STATUS_MS).unref();
    if (aliveMs !== undefined) setInterval(() => send('WATCHDOG=1'), aliveMs).unref();
  }
  return {
    ready(next) {
      status = next;
      phase = 'running';
      shown = status();
      send('READY=1', `STATUS=${shown}`);
    },
    reloading() {
      if (phase !== 'running') return;
      phase = 'reloading';
      // systemd ignores a notification that is older than its reload command, by this clock.
      send('RELOADING=1', `MONOTONIC_USEC=${process.hrtime.bigint() / 1000n}`);
    },
    reloaded() {
      if (phase !== 'reloading') return;
      phase = 'running';
      send('READY=1');
    },
    stopping() {
      phase = 'stopping';
      shown = 'Stopping';
      send('STOPPING=1', `STATUS=${shown}`);
    },
    setLog: (log) => errorLog.sendTo(log),
  };
}
