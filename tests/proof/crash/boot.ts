/** Starts the real server's components on a disk image, without a listener. */

import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { BackgroundBudget } from '@holdfast/core/base/budget';
import type { JobStatus } from '@holdfast/core/base/jobs';
import { text } from '../../../core/src/base/bytes.ts';
import type { Log } from '../../../core/src/base/env.ts';
import type { Request } from '../../../core/src/model/logical/request.ts';
import type { Core } from '../../../core/src/requests/kernel/core.ts';
import { openVault } from '../../../server/src/compose.ts';
import { parseConfig } from '../../../server/src/config/load.ts';
import { nodeCrypto } from '../../../server/src/crypto/node-crypto.ts';
import { directLibraries } from '../../../server/src/libraries/direct.ts';
import { NO_CLUSTERING } from '../../../server/src/no-clustering.ts';
import { createMetrics } from '../../../server/src/process/metrics.ts';
import { systemClock, systemEntropy, systemTimers } from '../../../server/src/process/system-env.ts';
import { release } from '../../../server/src/release.ts';
import type { AnyJson } from '../../../tools/cluster/api.ts';
import type { Image } from './disk.ts';
import type { Recording } from './recording.ts';

export type ApiResponse = { readonly status: number; readonly json: AnyJson };

export type Booted = {
  readonly core: Core;
  ask(
    token: string | undefined,
    operation: Request['operation'],
    path: string,
    body?: Record<string, unknown>,
  ): Promise<ApiResponse>;
  close(): Promise<void>;
};

/** Returns a log that calls `complain` for lines that report damaged files, or missing data that the start needed. */
function watchedLog(complain: (text: string) => void): Log {
  const log: Log = {
    write(_level, message) {
      if (/damaged|building the Merkle tree/.test(message))
        complain(`a power cut is taken for damage: ${message}`);
    },
    named: () => log,
  };
  return log;
}

function layOut(image: Image, folder: string): void {
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  for (const [path, bytes] of image.files) {
    mkdirSync(dirname(join(folder, path)), { recursive: true, mode: 0o700 });
    writeFileSync(join(folder, path), bytes, { mode: 0o600 });
  }
}

/** Boots a disk image. Throws the error that the server would exit with if it cannot open it. `folder` is emptied and used. */
export async function bootImage(
  recording: Recording,
  image: Image,
  folder: string,
  complain: (text: string) => void,
): Promise<Booted> {
  layOut(image, folder);
  const source = readFileSync(recording.configFile, 'utf8').replace(recording.dataFolder, folder);
  const config = parseConfig([{ file: 'image.hcl', text: source }], {});
  const clock = systemClock();
  const registry = createMetrics({ clock, prefix: 'vault', retentionMs: 0 });
  const env = {
    clock,
    entropy: systemEntropy(),
    timers: systemTimers(),
    crypto: nodeCrypto(directLibraries),
    libraries: directLibraries,
    budget: new BackgroundBudget(),
    jobs: new Set<JobStatus>(),
    log: watchedLog(complain),
    metrics: registry,
  };
  const open = await openVault({
    current: () => config,
    env,
    registry,
    release: release({}),
    edges: {
      network: NO_CLUSTERING,
      unwrapAtPrimary: () => Promise.reject(new Error('no network here')),
      openAuditDevice: () => Promise.reject(new Error('no audit device here')),
      openLocalRecord: undefined,
      outside: {
        podFiles: async () => ({ caPem: undefined, token: undefined }),
        http: () => Promise.reject(new Error('nobody is there')),
      },
    },
    storageFailed: (reason) => complain(`the storage failed: ${reason}`),
  });
  const { core, handle } = open.vault;
  return {
    core,
    close: () => open.close(),
    async ask(token, operation, path, body = {}) {
      const answer = await handle({
        id: 'crash',
        operation,
        path,
        body,
        query: {},
        token,
        wrapTtlMs: undefined,
        wrapFormat: 'token',
        remoteAddress: '127.0.0.1',
        remotePort: 1,
        headers: {},
        listener: { statusEndpointsDisabled: false, unauthenticatedMetrics: false },
      });
      return { status: answer.status, json: answer.body.length === 0 ? {} : JSON.parse(text(answer.body)) };
    },
  };
}
