/** The files that Kubernetes lays into every pod for the service account it runs as. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { PodFiles } from '@holdfast/core/base/outside';

export const POD_FOLDER = '/var/run/secrets/kubernetes.io/serviceaccount';

/** Read anew each time: Kubernetes replaces the token while the server runs. */
export async function readPodFiles(folder = POD_FOLDER): Promise<PodFiles> {
  const [caPem, token] = await Promise.all(
    ['ca.crt', 'token'].map((name) => readFile(join(folder, name), 'utf8').catch(() => undefined)),
  );
  return { caPem, token };
}
