/**
 * Supplies the metrics label `cluster` until the node is first unsealed. A generated cluster name is stored behind the barrier,
 * so the node keeps a plain copy in its storage directory. That is safe: `sys/health` reveals the name to anyone, and only
 * metrics use the copy.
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

/** Returns the configured or cached name, and a callback that caches a new one. */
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
