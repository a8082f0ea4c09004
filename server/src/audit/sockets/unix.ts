/** Connections to a Unix socket of any type. */
import { resolve } from 'node:path';
import { badRequest } from '@holdfast/core/base/refusal';
import { liesIn, type Rules, realBeginning } from '../place.ts';
import type { Connect } from './connection.ts';
import { connectStream } from './stream.ts';

export const UNIX_TYPES = ['unix', 'unixgram', 'unixpacket'] as const;

/** The kernel has room for no more, and Node would connect to the beginning of a longer path. */
const PATH_BYTES_MAX = 107;

/** An `address` that begins with `@` is in Linux's abstract namespace. Refusal 400 for one that is not allowed. */
export async function unixConnect(
  type: (typeof UNIX_TYPES)[number],
  address: string,
  timeoutMs: number,
  rules: Rules,
): Promise<Connect> {
  if (Buffer.byteLength(address) > PATH_BYTES_MAX || address.includes('\0'))
    throw badRequest(`the address of a Unix socket must be a path of at most ${PATH_BYTES_MAX} bytes`);
  const isAbstract = address.startsWith('@');
  // A Raft node's etcd listens there.
  if (!isAbstract && (await liesIn(await realBeginning(resolve(address)), rules.forbidden)))
    throw badRequest("an audit socket must not be in the server's own directories");
  const path = isAbstract ? `\0${address.slice(1)}` : address;
  if (type === 'unix') return () => connectStream({ path }, address, timeoutMs);
  return async () => {
    if (process.platform !== 'linux') throw new Error(`the socket type ${type} needs Linux`);
    return (await import('./unix-messages.ts')).connectUnixMessages(type, address, timeoutMs);
  };
}
