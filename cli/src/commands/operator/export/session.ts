/** Requests to this cluster's sys/export, the API that runs an export to Vault or OpenBao. An export is identified by its nonce. */
import { setTimeout as pause } from 'node:timers/promises';
import type { ExportAttempt, ExportStatus } from '@holdfast/api/export-status';
import type { Client } from '../../../client/client.ts';
import type { BaseCall } from '../../../command.ts';
import { Failure, orFail } from '../../../failure.ts';
import type { Tree } from '../../../output/tree.ts';

export type Session = Pick<BaseCall, 'host' | 'terminal' | 'program' | 'nonInteractive'> & {
  readonly client: Client;
};

export const EXPORT_PATH = 'sys/export';

const FIRST_POLL_MS = 50;
const POLL_MS_MAX = 500;

export async function readStatus({ client }: Session): Promise<ExportStatus> {
  return JSON.parse((await orFail('Error reading the export', client.request('GET', EXPORT_PATH))).body).data;
}

/** Sends one step of the export, and returns its state. `step` is '' or a path below sys/export. */
export async function send<T extends ExportAttempt = ExportAttempt>(
  { client }: Session,
  step: string,
  body: Tree,
): Promise<T> {
  const answer = await orFail(
    'Error in the export',
    client.request('PUT', `${EXPORT_PATH}/${step}`, { body }),
  );
  return JSON.parse(answer.body).data;
}

/** Reads the status of the export `nonce` until it has left `state`. Each read tells the server that the operator is still there. */
export async function awaitEndOf(
  session: Session,
  nonce: string,
  state: ExportStatus['state'],
  show: (status: ExportStatus) => void,
): Promise<ExportStatus> {
  for (let ms = FIRST_POLL_MS; ; ms = Math.min(2 * ms, POLL_MS_MAX)) {
    const status = await readStatus(session);
    if (status.nonce !== nonce)
      throw new Failure(
        2,
        'The export was interrupted: the active node has changed, or another export has begun.',
      );
    if (status.state !== state) return status;
    show(status);
    await pause(ms);
  }
}
