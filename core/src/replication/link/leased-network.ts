/**
 * The network of one node of an HA cluster. After a process pause another node may be active. A stale frame would then tell a
 * secondary that it is up to date, so every frame is sent only while this node holds the HA lock.
 */
import { Fault } from '../../base/refusal.ts';
import type { HaState } from '../../model/ha/state.ts';
import type { Connection, ReplicationNetwork } from './network.ts';

export function leasedNetwork(network: ReplicationNetwork, ha: HaState): ReplicationNetwork {
  return {
    connect: network.connect.bind(network),
    ...(network.connectAlternate && { connectAlternate: network.connectAlternate.bind(network) }),
    listen: (options) =>
      network.listen({ ...options, accept: (connection) => options.accept(leased(connection, ha)) }),
  };
}

function leased(connection: Connection, ha: HaState): Connection {
  const hangUp = (why: unknown): never => {
    connection.close();
    throw new Fault('this node is not the active one any more', why);
  };
  return {
    remoteAddress: connection.remoteAddress,
    peerCertificate: connection.peerCertificate,
    send: (frame) => ha.confirmLease()?.then(() => connection.send(frame), hangUp) ?? connection.send(frame),
    receive: () => connection.receive(),
    hasFrame: () => connection.hasFrame(),
    close: () => connection.close(),
    get bytesSent() {
      return connection.bytesSent;
    },
    get bytesReceived() {
      return connection.bytesReceived;
    },
  };
}
