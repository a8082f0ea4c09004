/** What a new connection costs, and how much of that is the TLS handshake of Node.js and OpenSSL alone. */
import { once } from 'node:events';
import { get } from 'node:https';
import { join } from 'node:path';
import { createSecureContext } from 'node:tls';
import { chosen, measurement } from '../measurement.ts';
import { atMost } from '../results/figure.ts';
import { type Listener, reads, type Served } from '../rig/load.ts';
import { startProgram } from '../rig/program.ts';
import { peerOf, Server } from '../rig/server.ts';
import { alternate } from '../rig/turns.ts';
import { watchCpu } from '../rig/usage.ts';

const BARE = join(import.meta.dirname, '../rig/bare-https-main.ts');
/** The client chooses the key exchange, and the OpenSSL of Node.js has only generic code for P-384. */
const GROUPS: readonly { readonly name: string; readonly ofPeer?: number; readonly ofBare?: number }[] = [
  { name: 'X25519', ofPeer: 1 },
  { name: 'P-384', ofBare: 1.15 },
];

export const handshakes = measurement({
  about: 'CPU of a KV read with a full TLS handshake, beside OpenBao and beside bare HTTPS of Node.js',
  sizes: { connections: 16, seconds: 2, rounds: 3 },
  prepare: (run) => peerOf(run),
  async measure(run, { connections, seconds, rounds }) {
    const listenerOf = ({ node, pid, keys }: Server) => ({ address: node.address, pid, token: keys.token });
    const peer = peerOf(run);
    const theirs = peer && { name: peer.name, ...listenerOf(await Server.withSecrets(run, 1, { peer })) };
    const ours = listenerOf(await Server.withSecrets(run, 1));
    const bare = {
      name: 'bare HTTPS of Node.js',
      ...(await startProgram(run, (address, tls) => [
        process.execPath,
        BARE,
        address,
        tls.certFile,
        tls.keyFile,
      ])),
    };
    for (const group of chosen(run, GROUPS)) {
      const on = (listener: Listener) => () => reconnecting(listener, group.name, connections, seconds);
      for (const other of theirs ? [theirs, bare] : [bare]) {
        for (let turn = 0; turn < rounds && !run.tiny; turn++) await on(ours)();
        if (!run.tiny) await on(other)();
        const tell = await alternate(run, rounds, on(ours), { name: other.name, turn: on(other) });
        const most = other === bare ? group.ofBare : group.ofPeer;
        const name = `new connection with ${group.name}, beside ${other === bare ? 'bare HTTPS' : 'the peer'}: CPU`;
        tell('cpuUs', name, 'µs', most === undefined ? undefined : atMost(most, 'ratio'));
      }
    }
  },
});

/** wrk cannot choose the key exchange. This client costs as much as a server, so its rate would say little. */
async function reconnecting(
  { address, pid, token = '' }: Listener,
  ecdhCurve: string,
  connections: number,
  seconds: number,
): Promise<Pick<Served, 'cpuUs'>> {
  const url = `${address}/v1/${reads(1)[0]?.path}`;
  const secureContext = createSecureContext({ ecdhCurve });
  const options = {
    agent: false,
    secureContext,
    rejectUnauthorized: false,
    headers: { 'x-vault-token': token },
  };
  const end = performance.now() + seconds * 1000;
  const spent = watchCpu(pid);
  let count = 0;
  const client = async () => {
    do {
      const [response] = await once(get(url, options), 'response');
      if (response.statusCode !== 200) throw new Error(`${url} returned status ${response.statusCode}`);
      await once(response.resume(), 'end');
      count += 1;
    } while (performance.now() < end);
  };
  await Promise.all(Array.from({ length: connections }, client));
  return { cpuUs: spent(count) };
}
