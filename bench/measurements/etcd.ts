/**
 * Reads and durable writes beside one member of etcd. etcd has no tokens, audit lines or encryption to do here, but wrk
 * reaches it through its JSON gateway, which costs it more than its own gRPC.
 */
import { freePort } from '../../tools/cluster/ports.ts';
import { must, needEtcd } from '../../tools/need.ts';
import { measurement, type Run } from '../measurement.ts';
import { clientOf } from '../rig/client.ts';
import { contest } from '../rig/contest.ts';
import { callsOf, load, loadListener, reads, writes } from '../rig/load.ts';
import { startProgram } from '../rig/program.ts';
import { secretPath, VALUE } from '../rig/secrets.ts';
import { Server } from '../rig/server.ts';

const range = (n: number) => ({ path: '/v3/kv/range', body: JSON.stringify({ key: btoa(secretPath(n)) }) });
const put = (n: number) => ({
  path: '/v3/kv/put',
  body: JSON.stringify({ key: btoa(secretPath(n)), value: btoa(VALUE) }),
});

export const etcd = measurement({
  about: "KV read and durable KV write, beside etcd's JSON gateway",
  sizes: { secrets: 1000, connections: 32, seconds: 2, rounds: 2 },
  prepare: (run) => run.alone || needEtcd(),
  async measure(run, { secrets, connections, seconds, rounds }) {
    const peer = run.alone ? undefined : await startEtcd(run, secrets);
    const server = await Server.withSecrets(run, secrets);
    for (const [name, calls, theirs] of [
      ['KV read', reads(secrets), callsOf(secrets, range)],
      ['durable KV write', writes(secrets), callsOf(secrets, put)],
    ] as const) {
      const ours = () => load(run, server, { calls, connections, seconds });
      const other = peer && {
        name: peer.name,
        native: true,
        turn: () => loadListener(run, peer, { calls: theirs, connections, seconds }),
      };
      await contest(run, { name, rounds, ours, other });
    }
  },
});

async function startEtcd(run: Run, secrets: number) {
  run.say('starting etcd');
  const raft = `http://127.0.0.1:${await freePort()}`;
  const listener = await startProgram(run, (address, { certFile, keyFile }) => [
    ...[needEtcd(), '--name=one', `--initial-cluster=one=${raft}`],
    ...[`--listen-peer-urls=${raft}`, `--initial-advertise-peer-urls=${raft}`],
    ...[`--listen-client-urls=${address}`, `--advertise-client-urls=${address}`],
    ...[`--cert-file=${certFile}`, `--key-file=${keyFile}`],
  ]);
  const client = clientOf(listener.address, listener.caFile, '');
  await client.many(secrets, (n) => client.call('POST', put(n).path, put(n).body));
  return { ...listener, name: `etcd ${/[\d.]+/.exec(must(needEtcd(), ['--version']))?.[0]}` };
}
