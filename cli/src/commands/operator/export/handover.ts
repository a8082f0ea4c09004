/**
 * Sends the snapshot from this cluster to the target, so that at most one of them serves at any moment.
 *
 * The target restores only a whole file, whose last bytes hold its checksums. Those are withheld until this cluster and its DR
 * secondaries have stopped. If the command ends earlier, the target stays empty, and the server ends the export by itself.
 */
import { Readable } from 'node:stream';
import { ApiError } from '../../../client/errors.ts';
import { Failure, orFail, RequestError } from '../../../failure.ts';
import { progressOf } from '../raft/snapshot/one-file.ts';
import { EXPORT_PATH, type Session, send } from './session.ts';
import { SNAPSHOT_PATH, type Target } from './target.ts';

/** `unknown`: this cluster has stopped, and the target got the whole file or nearly so, but has not confirmed it. */
export type Handover = { readonly kind: 'restored' } | { readonly kind: 'unknown'; readonly reason: string };

/** The checksums and the end of the archive take less than 1 KB. */
const WITHHELD_BYTES = 16 * 1024;

/** When it throws, the target has certainly not restored the snapshot. */
export async function handOver(session: Session, target: Target, nonce: string): Promise<Handover> {
  const download = await orFail(
    'Error reading the snapshot',
    session.client.transfer('GET', `${EXPORT_PATH}/snapshot`, undefined, { nonce }),
  );
  const length = Number(download.headers['content-length']);
  const progress = progressOf(session.host, 'Sending the snapshot', length);
  let [isOpened, isAbandoned, isReleased] = [false, false, false];
  let completing: Promise<unknown> | undefined;
  let failure: unknown;

  async function* pieces(): AsyncGenerator<Buffer> {
    let [withheld, received] = [Buffer.alloc(0), 0];
    for await (const piece of download) {
      const bytes = Buffer.concat([withheld, piece]);
      received += piece.length;
      progress.add(piece.length);
      withheld = bytes.subarray(-WITHHELD_BYTES);
      if (bytes.length > withheld.length) yield bytes.subarray(0, -WITHHELD_BYTES);
    }
    if (received !== length || isAbandoned) throw new Failure(2, 'The snapshot is incomplete.');
    completing = send(session, 'complete', { nonce });
    await completing;
    if (isAbandoned) return;
    isReleased = true;
    yield withheld;
  }

  const open = () => {
    if (isOpened)
      throw new Failure(
        2,
        'The target has redirected the snapshot: give -to the address of its active node.',
      );
    isOpened = true;
    return Readable.from(pieces(), { objectMode: false }).on('error', (error) => {
      failure = error;
    });
  };
  try {
    (await target.client.transfer('POST', SNAPSHOT_PATH, { length, open })).resume();
    if (!isReleased) throw new Failure(2, 'The target has answered before it had the whole snapshot.');
    return { kind: 'restored' };
  } catch (error) {
    isAbandoned = true;
    // The caller undoes it, and must not overtake it.
    await completing?.catch(() => undefined);
    if (failure instanceof Failure) throw failure;
    if (!(error instanceof RequestError)) throw error;
    const isRefused = error instanceof ApiError && error.status >= 400 && error.status < 500;
    if (isReleased && !isRefused) return { kind: 'unknown', reason: error.message };
    throw new Failure(2, `Error sending the snapshot to the target: ${error.message}`);
  } finally {
    download.destroy();
    progress.end();
  }
}
