/** The sockets to a collector of metrics. None waits: what cannot be sent now is dropped. */

import type { HostPort } from '../../config/address.ts';
import { dial } from '../../outside/dial.ts';
import { openUdp } from '../udp.ts';

export type Transport = {
  send(packet: string): void;
  close(): void;
};

/** `failed` is called when an open transport has become unusable. */
export type OpenTransport = (failed: (error: unknown) => void) => Promise<Transport>;

const QUEUE_BYTES_MAX = 1024 * 1024;
const CONNECT_MS_MAX = 5000;

export function overUdp({ host, port }: HostPort): OpenTransport {
  return async (failed) => {
    const socket = await openUdp(host, port);
    socket.on('error', failed);
    return {
      send(packet) {
        if (socket.getSendQueueSize() < QUEUE_BYTES_MAX)
          socket.send(packet, (error) => error && failed(error));
      },
      // Sending begins in a later tick.
      close: () => void setImmediate(() => socket.close()),
    };
  };
}

export function overTcp({ host, port }: HostPort): OpenTransport {
  return async (failed) => {
    const socket = await dial({ host, port }, { msMax: CONNECT_MS_MAX, isBackground: true });
    socket.on('error', failed).on('end', () => failed(new Error('the collector closed the connection')));
    socket.resume();
    return {
      send(packet) {
        if (socket.writableLength < QUEUE_BYTES_MAX) socket.write(packet);
      },
      close: () => void socket.destroy(),
    };
  };
}

/** The Datadog agent's socket for datagrams. */
export function overUnixSocket(path: string): OpenTransport {
  return async (failed) => {
    const { openDatagrams } = await import('../datagrams.ts');
    const datagrams = openDatagrams(path);
    return {
      send(packet) {
        try {
          datagrams.send(packet);
        } catch (error) {
          failed(error);
        }
      },
      close: datagrams.close,
    };
  };
}
