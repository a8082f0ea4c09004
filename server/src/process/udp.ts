/** UDP sockets to a collector of metrics or audit lines. */
import { createSocket, type Socket } from 'node:dgram';
import { lookup } from 'node:dns/promises';
import { once } from 'node:events';

/** It does not keep the process alive. The caller has to listen for its errors. A `family` of 0 is either. */
export async function openUdp(host: string, port: number, family: 0 | 4 | 6 = 0): Promise<Socket> {
  // Go prefers IPv4 too, and a collector at "localhost" often listens only there.
  const found = await lookup(host, { family, order: 'ipv4first' });
  const socket = createSocket(found.family === 6 ? 'udp6' : 'udp4').unref();
  socket.connect(port, found.address);
  await once(socket, 'connect').catch((error: unknown) => {
    socket.close();
    throw error;
  });
  return socket;
}
