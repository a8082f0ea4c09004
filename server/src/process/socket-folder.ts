/** Creates a private folder for the Unix sockets of a child process. Its owner calls `touchSockets` every TOUCH_MS. */
import { once } from 'node:events';
import { lutimes, mkdtemp, readdir, rm } from 'node:fs/promises';
import { createServer, type Server, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { messageOf } from '@holdfast/api/values';
import { Fault } from '@holdfast/core/base/refusal';

export const TOUCH_MS = 3_600_000;
/** `sun_path` holds 104 bytes on macOS and 108 on Linux, and longer paths are cut silently. 24 are left for the name. */
const FOLDER_BYTES_MAX = 80;

/**
 * Creates the folder: in `folder` if its path is short enough and its file system supports sockets, and otherwise in a temporary
 * folder.
 */
export async function privateSocketFolder(
  folder: string | undefined,
  name: string,
  user: string,
): Promise<string> {
  const problems: string[] = [];
  const prefixes = [
    ...(folder === undefined ? [] : [resolve(folder, name)]),
    ...[tmpdir(), '/tmp', '/dev/shm'].map((place) => resolve(place, `holdfast-${name}`)),
  ];
  for (const prefix of prefixes) {
    let created: string | undefined;
    try {
      created = await mkdtemp(prefix);
      if (Buffer.byteLength(created) > FOLDER_BYTES_MAX) throw new Fault(`${created}: the path is too long`);
      const probe = await listenAt(join(created, 'probe'), (socket) => socket.destroy());
      await once(probe.close(), 'close');
      return created;
    } catch (error) {
      problems.push(messageOf(error));
      if (created !== undefined) await rm(created, { recursive: true, force: true });
    }
  }
  throw new Fault(`no directory can hold the sockets of ${user}; set TMPDIR to one (${problems.join('; ')})`);
}

/** Updates the sockets' times, because cleaners of temporary folders delete what looks unused for days. */
export async function touchSockets(sockets: string, now: Date): Promise<void> {
  // A socket may be closed meanwhile.
  await Promise.allSettled(
    ['.', ...(await readdir(sockets))].map((name) => lutimes(join(sockets, name), now, now)),
  );
}

/** Listens on the Unix socket `path`. */
export async function listenAt(path: string, accept: (socket: Socket) => void): Promise<Server> {
  const server = createServer(accept).listen(path);
  await once(server, 'listening');
  return server;
}
