/** Connections over UDP. Each line is one datagram. */
import { Fault } from '@holdfast/core/base/refusal';
import { Congested } from '@holdfast/core/model/audit/device';
import { openUdp } from '../../process/udp.ts';
import { Backlog } from '../backlog.ts';
import type { Connection } from './connection.ts';

export type HostAndPort = { readonly host: string; readonly port: number; readonly family: 0 | 4 | 6 };

export async function connectUdp({ host, port, family }: HostAndPort): Promise<Connection> {
  const socket = await openUdp(host, port, family);
  // Ignore errors: an ICMP "port unreachable" arrives only after the write that caused it has been reported as successful.
  socket.on('error', () => undefined);
  const backlog = new Backlog();
  let isClosed = false;
  return {
    get isBroken() {
      return isClosed;
    },
    write(line) {
      if (!backlog.add(line)) return Promise.reject(new Congested(`the network to ${host} is too slow`));
      return new Promise<void>((resolve, reject) =>
        socket.send(`${line}\n`, (error) => (error ? reject(explained(error)) : resolve())),
      ).finally(() => backlog.remove(line));
    },
    close() {
      if (!isClosed) socket.close();
      isClosed = true;
    },
  };
}

function explained(error: NodeJS.ErrnoException): Error {
  return error.code === 'EMSGSIZE' ? new Fault('the entry is too long for one UDP datagram') : error;
}
