/** Connections to a Unix socket of any type. */
import { resolve } from 'node:path';
import { badRequest } from '@holdfast/core/base/refusal';
import { isInsideAny, type PathRules, resolveExistingPart } from '../target.ts';
import type { Connect } from './connection.ts';
import { connectStream } from './stream.ts';

export const UNIX_TYPES = ['unix', 'unixgram', 'unixpacket'] as const;

/** The kernel's limit for a socket path. Node would connect to a truncated longer path. */
const PATH_BYTES_MAX = 107;

/**
 * Returns the connect function for a Unix socket. An `address` that begins with `@` is in Linux's abstract namespace. Throws
 * Refusal 400 for an address that is not allowed.
 */
export async function unixConnect(
  type: (typeof UNIX_TYPES)[number],
  address: string,
  timeoutMs: number,
  rules: PathRules,
): Promise<Connect> {
  if (Buffer.byteLength(address) > PATH_BYTES_MAX || address.includes('\0'))
    throw badRequest(`the address of a Unix socket must be a path of at most ${PATH_BYTES_MAX} bytes`);
  const isAbstract = address.startsWith('@');
  // A Raft node's etcd listens there.
  if (!isAbstract && (await isInsideAny(await resolveExistingPart(resolve(address)), rules.forbidden)))
    throw badRequest("an audit socket must not be in the server's own directories");
  const path = isAbstract ? `\0${address.slice(1)}` : address;
  if (type === 'unix') return () => connectStream({ path }, address, timeoutMs);
  return async () => {
    if (process.platform !== 'linux') throw new Error(`the socket type ${type} needs Linux`);
    return (await import('./unix-messages.ts')).connectUnixMessages(type, address, timeoutMs);
  };
}
