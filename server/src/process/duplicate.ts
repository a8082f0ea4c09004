/**
 * Node cannot pass a socket to another thread, but descriptors belong to the whole process. So this duplicates the
 * descriptor through the C library (docs/decisions/0072-request-workers.md). Loaded on demand.
 */
import type { Socket } from 'node:net';
import koffi from 'koffi';

/** Linux's value. A child process, such as etcd, must not inherit a client's connection. */
const F_DUPFD_CLOEXEC = 1030;

/** A second descriptor of the connection, which the caller owns; undefined when the process has none left. */
export type Duplicate = (socket: Socket) => number | undefined;

/** Returns the function that duplicates a socket's descriptor. Throws Error on a platform other than Linux. */
export function openDuplicate(): Duplicate {
  if (process.platform !== 'linux') throw new Error('request workers need Linux');
  const fcntl = koffi.load(null).func('int fcntl(int descriptor, int command, int lowest)');
  return (socket) => {
    // Node has no public API for a socket's descriptor.
    const own = (socket as Socket & { readonly _handle?: { readonly fd?: number } })._handle?.fd;
    const copy: number = own === undefined ? -1 : fcntl(own, F_DUPFD_CLOEXEC, 0);
    return copy < 0 ? undefined : copy;
  };
}
