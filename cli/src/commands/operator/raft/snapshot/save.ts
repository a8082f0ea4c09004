/** `operator raft snapshot save FILE`: downloads a snapshot of all data, and verifies it as it arrives. */
import { type FileHandle, open, rename, unlink } from 'node:fs/promises';
import { messageOf } from '@holdfast/api/values';
import { command } from '../../../../command.ts';
import { Failure, orFail } from '../../../../failure.ts';
import { fileCause } from '../../../../input/file-cause.ts';
import { oneFile, type Progress, progressOf } from './one-file.ts';
import { replacedFile } from './replaced-file.ts';

const FAILED = 'Error taking the snapshot';

export const snapshotSave = command({
  name: 'operator raft snapshot save',
  synopsis: 'Saves a snapshot of the current state of the server into a file',
  help: `
Usage: {program} operator raft snapshot save [options] <snapshot_file>

  Saves all data of a running server to a file, without interrupting it. The
  snapshot is encrypted like the storage and requires the current unseal keys.
  An existing file is replaced only once the new one is complete.

      $ {program} operator raft snapshot save backup.snap

  On a DR secondary, pass a DR operation token as VAULT_TOKEN.
`,
  output: ['format'],
  async run(call) {
    const path = oneFile(call.args, 'Output file name is required');
    const client = await call.connect();
    const response = await orFail(FAILED, client.transfer('GET', 'sys/storage/raft/snapshot'));
    const progress = progressOf(call.host, 'Saving', Number(response.headers['content-length'] ?? '0'));
    try {
      await save(path, response, progress);
    } catch (error) {
      response.destroy();
      throw error instanceof Failure ? error : new Failure(2, `${FAILED}: ${messageOf(error)}`);
    } finally {
      progress.end();
    }
    return 0;
  },
});

/** The old file stays until the new one is whole, unless `path` is a pipe, a device or an open descriptor. */
async function save(path: string, source: AsyncIterable<Uint8Array>, progress: Progress): Promise<void> {
  const cannotOpen = (error: unknown): never => {
    throw new Failure(2, `${FAILED}: open ${path}: ${fileCause(error)}`);
  };
  const replaced = await replacedFile(path).catch(cannotOpen);
  const special = replaced === undefined;
  const written = special ? path : `${replaced}.${process.pid}.part`;
  const file = await open(written, special ? 'w' : 'wx', 0o600).catch(cannotOpen);
  try {
    const { inspectSnapshot } = await import('@holdfast/server/snapshot/inspect');
    await inspectSnapshot(teeToFile(source, file, progress));
    if (!special) await file.sync();
    await file.close();
    if (!special) await rename(written, replaced);
  } catch (error) {
    await file.close().catch(() => undefined);
    if (!special) await unlink(written).catch(() => undefined);
    throw error;
  }
}

/** Writes each chunk to `file` and passes it on. */
async function* teeToFile(
  source: AsyncIterable<Uint8Array>,
  file: FileHandle,
  progress: Progress,
): AsyncGenerator<Uint8Array> {
  for await (const bytes of source) {
    await file.writeFile(bytes);
    progress.add(bytes.length);
    yield bytes;
  }
}
