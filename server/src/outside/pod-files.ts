/** The service account files that Kubernetes mounts in every pod. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { PodFiles } from '@holdfast/core/base/outside';
import { SingleFlight } from '@holdfast/core/base/single-flight';

export const POD_FOLDER = '/var/run/secrets/kubernetes.io/serviceaccount';

const reads = new SingleFlight<PodFiles>();

/**
 * Reads the pod's CA certificate and token. A file that cannot be read is undefined. Concurrent logins share one read. Nothing is
 * kept: Kubernetes replaces the token while the server runs.
 */
export function readPodFiles(folder = POD_FOLDER): Promise<PodFiles> {
  return reads.share(folder, () => read(folder));
}

async function read(folder: string): Promise<PodFiles> {
  const [caPem, token] = await Promise.all(
    ['ca.crt', 'token'].map((name) => readFile(join(folder, name), 'utf8').catch(() => undefined)),
  );
  return { caPem, token };
}
