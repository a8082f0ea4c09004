/** UDP sockets to a collector of metrics or audit lines. */
import { createSocket, type Socket } from 'node:dgram';
import { once } from 'node:events';
import { isIPv4 } from 'node:net';
import { oneAddress } from '../outside/dial.ts';

/** Opens a socket that does not keep the process alive. The caller has to listen for its errors. A `family` of 0 is either. */
export async function openUdp(host: string, port: number, family: 0 | 4 | 6 = 0): Promise<Socket> {
  const address = await oneAddress(host, family);
  const socket = createSocket(isIPv4(address) ? 'udp4' : 'udp6').unref();
  socket.connect(port, address);
  await once(socket, 'connect').catch((error: unknown) => {
    socket.close();
    throw error;
  });
  return socket;
}
