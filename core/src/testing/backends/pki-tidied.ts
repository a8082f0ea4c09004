import { pkiBackend } from '../../backends/engines/pki/backend.ts';
import type { AnyJson } from '../../model/logical/testing/request.ts';
import { runJobs } from '../../requests/kernel/testing/mounts.ts';
import type { pkiWorld } from './pki.ts';

/** The status after one round of the job, on a node that has just become active. */
export async function tidied({ node, read }: Awaited<ReturnType<typeof pkiWorld>>): Promise<AnyJson> {
  await runJobs(pkiBackend, node.core);
  return read('tidy-status');
}
