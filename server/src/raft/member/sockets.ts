/**
 * The private folder of a member's unix sockets. It is etcd's working directory, because etcd takes `unix://name:number` for
 * a file of that name there.
 */
import { readdir, rm } from 'node:fs/promises';
import type { Socket } from 'node:net';
import { join } from 'node:path';
import { dial } from '../../outside/dial.ts';
import { privateSocketFolder } from '../../process/socket-folder.ts';

/** The sockets on which the local etcd listens. */
export const SOCKETS = { peer: 'peer:0', client: 'client:0' } as const;

const PREFIX = 'run-';

export function createSocketFolder(folder: string): Promise<string> {
  return privateSocketFolder(folder, PREFIX, 'Raft storage');
}

/** Removes the socket folders that a power cut left behind. */
export async function removeSocketFolders(folder: string): Promise<void> {
  for (const name of await readdir(folder)) {
    if (name.startsWith(PREFIX)) await rm(join(folder, name), { recursive: true, force: true });
  }
}

export function connectTo(path: string): Promise<Socket> {
  return dial({ path });
}
