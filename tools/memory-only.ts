/** Makes real time and real I/O throw in the process of a unit or slow test. Reading files stays possible. */
import childProcess from 'node:child_process';
import dgram from 'node:dgram';
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import net from 'node:net';
import timers from 'node:timers';
import { failProcess } from './fail-process.ts';

const ADVICE =
  'For time, use the simulated clock of testEnv() in core/src/base/testing/env.ts. For real I/O, name the file *.system.test.ts.';

let hasFailed = false;

/** `mayStartProcesses`: the simulation spreads its worlds over the cores that way. */
export function forbidRealIo({ mayStartProcesses }: { readonly mayStartProcesses: boolean }): void {
  for (const owner of [globalThis, timers, timers.promises])
    forbid('a real timer', owner, 'setTimeout', 'setInterval');
  forbid('a real timer', AbortSignal, 'timeout');
  forbid('a listener', net.Server.prototype, 'listen');
  forbid('a connection', net.Socket.prototype, 'connect');
  forbid('a UDP socket', dgram, 'createSocket');
  forbid('a temporary folder', fs, 'mkdtemp', 'mkdtempSync', 'mkdtempDisposableSync');
  forbid('a temporary folder', fs.promises, 'mkdtemp', 'mkdtempDisposable');
  if (!mayStartProcesses) {
    forbid('a child process', childProcess, 'spawnSync', 'execSync', 'execFileSync');
    forbid('a child process', childProcess.ChildProcess.prototype, 'spawn');
  }
  syncBuiltinESMExports();
}

function forbid(what: string, owner: object, ...names: readonly string[]): void {
  const refuse = (): never => {
    const error = new Error(`This test uses ${what}. ${ADVICE}`);
    // The code under test may catch the error.
    if (!hasFailed) failProcess(String(error.stack));
    hasFailed = true;
    throw error;
  };
  for (const name of names)
    Object.defineProperty(owner, name, { value: refuse, writable: true, configurable: true });
}
