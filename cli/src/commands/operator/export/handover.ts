/**
 * Sends the snapshot from this cluster to the target (the Vault or OpenBao that receives an export), so that at most one of them
 * serves at any moment.
 *
 * The target restores only a whole file, whose last bytes hold its checksums. Those are withheld until this cluster and its DR
 * secondaries have stopped. If the command ends earlier, the target stays empty, and the server ends the export by itself.
 */
import { once } from 'node:events';
import { PassThrough } from 'node:stream';
import { setTimeout as pause } from 'node:timers/promises';
import { EXPORT_SILENCE_MS } from '@holdfast/api/export-status';
import { messageOf } from '@holdfast/api/values';
import { ApiError, TransportError } from '../../../client/errors.ts';
import { Failure, orFail, RequestError } from '../../../failure.ts';
import { progressOf } from '../raft/snapshot/one-file.ts';
import { EXPORT_PATH, type Session, send } from './session.ts';
import { mustBeUnchanged, SNAPSHOT_PATH, type Target } from './target.ts';

/** `unknown`: this cluster has stopped, and the target got the whole file or nearly so, but has not confirmed it. */
export type Handover = { readonly kind: 'restored' } | { readonly kind: 'unknown'; readonly reason: string };

/**
 * The export that this command runs. `mayHaveCompleted` is set once it has requested the completion. Only then may it undo a
 * completion, because any other belongs to another export.
 */
export type Attempt = { readonly nonce: string; mayHaveCompleted: boolean };

/** The checksums and the end of the archive take less than 1 KB. */
const WITHHELD_BYTES = 16 * 1024;
const RESPONSE_MS_MAX = 120_000;

/**
 * Streams the snapshot to the target, and completes the export. If it throws, the target has certainly not restored the snapshot.
 * `interruption` can abort it until the last bytes are sent.
 */
export async function handOver(
  session: Session,
  target: Target,
  attempt: Attempt,
  interruption: AbortSignal,
): Promise<Handover> {
  const { nonce } = attempt;
  const download = await orFail(
    'Error reading the snapshot',
    session.client.transfer('GET', `${EXPORT_PATH}/snapshot`, undefined, { nonce }),
  );
  const length = Number(download.headers['content-length']);
  const progress = progressOf(session.host, 'Sending the snapshot', length);
  const upload = new PassThrough().on('error', () => undefined);
  const answered = new AbortController();
  const signal = AbortSignal.any([interruption, answered.signal]);
  const answer = restore(target, length, upload).then((failure) => {
    answered.abort(
      new Failure(
        2,
        `Error sending the snapshot to the target: ${failure?.message ?? 'it has answered too early'}`,
      ),
    );
    return failure;
  });
  // Writes are stopped during the transfer, so a stalled one is aborted.
  const stall = setTimeout(
    () =>
      answered.abort(new Failure(2, `The snapshot has not moved for ${EXPORT_SILENCE_MS / 1000} seconds.`)),
    EXPORT_SILENCE_MS,
  );
  signal.addEventListener('abort', () => download.destroy());
  try {
    let [withheld, received] = [Buffer.alloc(0), 0];
    for await (const piece of download) {
      const bytes = Buffer.concat([withheld, piece]);
      stall.refresh();
      received += piece.length;
      progress.add(piece.length);
      withheld = bytes.subarray(-WITHHELD_BYTES);
      if (!upload.write(bytes.subarray(0, -WITHHELD_BYTES))) await once(upload, 'drain', { signal });
    }
    clearTimeout(stall);
    if (received !== length) throw new Failure(2, 'The snapshot is incomplete.');
    await mustBeUnchanged(target);
    signal.throwIfAborted();
    attempt.mayHaveCompleted = true;
    await send(session, 'complete', { nonce });
    signal.throwIfAborted();
    upload.end(withheld);
  } catch (error) {
    const cause = signal.aborted ? signal.reason : error;
    upload.destroy(new Error('the export has ended'));
    download.destroy();
    throw cause instanceof Failure
      ? cause
      : new Failure(2, `Error reading the snapshot: ${messageOf(cause)}`);
  } finally {
    clearTimeout(stall);
    progress.end();
  }
  return outcomeOf(answer);
}

/**
 * Restores the snapshot on the target, and returns the error, if any. The snapshot can be sent only once, so no redirect is
 * followed.
 */
async function restore(
  { client }: Target,
  length: number,
  upload: PassThrough,
): Promise<RequestError | undefined> {
  try {
    (
      await client
        .with({ followRedirects: false })
        .transfer('POST', SNAPSHOT_PATH, { length, open: () => upload })
    ).resume();
    return undefined;
  } catch (error) {
    return error instanceof RequestError ? error : new RequestError(messageOf(error));
  }
}

async function outcomeOf(answer: Promise<RequestError | undefined>): Promise<Handover> {
  const late = pause(RESPONSE_MS_MAX, new RequestError('the target has not answered'), { ref: false });
  const failure = await Promise.race([answer, late]);
  if (failure === undefined) return { kind: 'restored' };
  const isRefused =
    failure instanceof ApiError
      ? failure.status < 500
      : failure instanceof TransportError && failure.isUnsent;
  if (isRefused) throw new Failure(2, `Error sending the snapshot to the target: ${failure.message}`);
  return { kind: 'unknown', reason: failure.message };
}
