/** Follows the restore or dry run of a Vault or OpenBao snapshot, which the server runs in the background. */
import { setTimeout as pause } from 'node:timers/promises';
import {
  CONVERSION_PATH,
  type ConversionStatus,
  hasEnded,
  type RequiredKeys,
  STOP_THE_SOURCE,
} from '@holdfast/api/conversion-status';
import type { Client } from '../../../../client/client.ts';
import type { HttpResponse } from '../../../../client/transport.ts';
import { Failure, orFail } from '../../../../failure.ts';
import type { Host } from '../../../../host.ts';
import { requireKeyShare } from '../../../../input/hidden.ts';
import { mapOf, textOf } from '../../../../output/tree.ts';

export type Session = {
  readonly client: Client;
  readonly host: Host;
  readonly program: string;
  readonly nonInteractive: boolean;
};

const POLL_MS = 500;

export function statusIn({ body }: HttpResponse): ConversionStatus {
  return JSON.parse(body).data;
}

/** Submits the key shares, and waits for the report. A dry run that this command leaves is cancelled. */
export async function completeDryRun(session: Session, first: ConversionStatus): Promise<ConversionStatus> {
  const { client, host } = session;
  const { id } = first;
  const show = messagesTo(host);
  let status = first;
  try {
    while (!hasEnded(status)) {
      if (status.keys === undefined) {
        show(status.message);
        await pause(POLL_MS);
      }
      const answer = status.keys
        ? client.request('PUT', CONVERSION_PATH, { body: { id, key: await askKey(session, status.keys) } })
        : client.request('GET', CONVERSION_PATH);
      status = statusIn(await orFail('Error in the dry run', answer));
      if (status.id !== id) throw new Failure(2, 'The dry run was interrupted: run it again.');
    }
    return status;
  } catch (error) {
    // It may have ended already.
    await client.delete(CONVERSION_PATH, { id }).catch(() => undefined);
    throw error;
  }
}

/** Waits until the restore has completed or needs key shares, and returns the message for the operator. It needs no token. */
export async function followRestore({ client, host, program }: Session): Promise<string> {
  const report = `"${program} operator raft snapshot restore -status"`;
  for (const show = messagesTo(host); ; await pause(POLL_MS)) {
    const seal = await orFail(
      'Error reading the progress of the restore',
      client.json('GET', 'sys/seal-status'),
    );
    if (!seal.has('restore'))
      return `Success! Restored the snapshot. The tokens and recovery keys of its source are valid now. ${report} shows what differs.`;
    const restore = mapOf(seal.get('restore'));
    // The command has warned of that before the upload.
    const message = textOf(restore.get('message')).replace(`. ${STOP_THE_SOURCE}`, '');
    if (restore.get('state') === 'failed') throw new Failure(2, `Error: ${message}.`);
    if (restore.get('state') === 'awaiting-keys') {
      return `Success! Uploaded the snapshot. The server is sealed: ${message}. Submit the keys with "${program} operator unseal". Until then the former data is unchanged, and -cancel returns to it. Afterwards ${report} shows what differs.`;
    }
    show(message);
  }
}

function askKey(
  { host, nonInteractive }: Session,
  { kind, namespace, progress, threshold }: RequiredKeys,
): Promise<string> {
  if (nonInteractive && host.stdin.isTerminal)
    throw new Failure(
      1,
      'Refusing to prompt with -non-interactive specified; pipe the keys to stdin, one on each line',
    );
  const owner = namespace === undefined ? 'the source' : `the namespace ${namespace}`;
  return requireKeyShare(
    host,
    `${kind === 'recovery' ? 'Recovery' : 'Unseal'} Key ${progress + 1}/${threshold} of ${owner} (will be hidden): `,
    `Too few keys of ${owner}: the input ended after ${progress} of ${threshold}. Give different keys, one on each line${namespace === undefined ? '' : `, or pass -exclude=${namespace}`}.`,
  );
}

/** Returns a function that prints a message unless it repeats the last one. */
export function messagesTo({ stderr }: Host): (message: string) => void {
  let last = '';
  return (message) => {
    if (message !== last) stderr.write(`${message}\n`);
    last = message;
  };
}
