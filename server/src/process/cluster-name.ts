/**
 * The label `cluster` of a node that has not been unsealed since its start. A generated name is stored behind the barrier, so the
 * node keeps a copy in its storage directory. `sys/health` reveals it to anyone, and only metrics depend on the copy.
 */
import { readFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { messageOf } from '@holdfast/api/values';
import type { Log } from '@holdfast/core/base/env';
import type { ServerConfig } from '../config/server-config.ts';

export type ClusterName = { readonly name: string; changed(name: string): void };

const FILE = 'cluster-name';
/** Not empty, because rules for Vault select `cluster!=""`. */
const UNKNOWN = 'unknown';

export function cachedClusterName({ clusterName, storage }: ServerConfig, log: Log): ClusterName {
  if (clusterName || storage.kind !== 'embedded')
    return { name: clusterName || UNKNOWN, changed: () => undefined };
  const path = join(storage.path, FILE);
  return {
    name: storedName(path) ?? UNKNOWN,
    changed(name) {
      writeFile(path, `${name}\n`, { mode: 0o600 }).catch((error: unknown) =>
        log.write('warn', 'could not store the cluster name for metrics; the next start retries', {
          reason: messageOf(error),
        }),
      );
    },
  };
}

/** A file that a crash has cut short lacks its line break. */
function storedName(path: string): string | undefined {
  try {
    return /^(.+)\n$/.exec(readFileSync(path, 'utf8'))?.[1];
  } catch {
    return undefined;
  }
}
