/** Ways to start a server under tools that inject faults. */
import type { Launch } from '../../tools/cluster/node.ts';
import { needFaketime, needPrograms } from '../../tools/need.ts';

/** At most `files` open descriptors. */
export function withFewFiles(files: number): Launch {
  needPrograms('prlimit');
  return { prefix: ['prlimit', `--nofile=${files}:${files}`] };
}

/**
 * Injects faults into the sync calls, in strace's syntax: `delay_enter=50000`, `error=EIO:when=20`. The server stays our child
 * process, and strace runs detached.
 */
export function withSyncFaults(inject: string, logFile: string): Launch {
  needPrograms('strace');
  return { prefix: ['strace', '-D', '-qq', '--seccomp-bpf', ...syncFaultFlags(inject, logFile)] };
}

export function syncFaultFlags(inject: string, logFile: string): readonly string[] {
  const calls = 'fsync,fdatasync';
  return ['-f', '-o', logFile, '-e', `trace=${calls}`, '-e', `inject=${calls}:${inject}`];
}

/** The wall clock is what `file` says (`+3600`); monotonic clocks are left alone. */
export function withClockOf(file: string): Launch {
  return {
    env: {
      LD_PRELOAD: needFaketime(),
      FAKETIME_TIMESTAMP_FILE: file,
      FAKETIME_NO_CACHE: '1',
      FAKETIME_DONT_FAKE_MONOTONIC: '1',
      DONT_FAKE_MONOTONIC: '1',
    },
  };
}
