/** The commands for the members of a Raft cluster. */

import { atMostOne, exactly } from '../../arguments.ts';
import type { Call } from '../../command.ts';
import { command, group } from '../../command.ts';
import { Failure, orFail } from '../../failure.ts';
import { flags } from '../../flags/flag.ts';
import { fileCause } from '../../input/file-cause.ts';
import { BinaryInput, readChainFile, readTextFile } from '../../input/text-file.ts';
import { goValue } from '../../output/go-format.ts';
import { printResult, printSecret, printWarnings } from '../../output/print.ts';
import { table } from '../../output/table.ts';
import { isList, isMap, mapOf, textOf } from '../../output/tree.ts';
import { drTokenFlag, readWithDrToken, writeWithDrToken } from './raft/dr-token.ts';

export const raft = group({
  name: 'operator raft',
  synopsis: "Interact with Vault's integrated storage",
  help: `
Usage: {program} operator raft <subcommand> [options] [args]

  Manages servers that use integrated (Raft) storage. A server with another
  storage backend returns an error.

      $ {program} operator raft list-peers
`,
});

const JOIN_FLAGS = flags({
  'auto-join-scheme': {
    kind: 'string',
    default: 'https',
    usage: 'Scheme of the addresses that auto-join discovers.',
  },
  'auto-join-port': { kind: 'int', default: 8200, usage: 'Port of the addresses that auto-join discovers.' },
  'leader-ca-cert': { kind: 'string', usage: "CA certificate that verifies the leader's, as PEM or @file." },
  'leader-client-cert': { kind: 'string', usage: 'Client certificate for the leader, as PEM or @file.' },
  'leader-client-key': { kind: 'string', usage: 'Key of the client certificate, as PEM or @file.' },
  retry: { kind: 'bool', usage: 'Keep trying in the background until the join succeeds.' },
  'non-voter': { kind: 'bool', usage: 'Join as a permanent non-voter, which never becomes active.' },
});

export const join = command({
  name: 'operator raft join',
  synopsis: 'Joins a node to the Raft cluster',
  help: `
Usage: {program} operator raft join [options] <leader-api-addr|auto-join>

  Joins the addressed node, which must be uninitialized, to a Raft cluster.
  With a Shamir seal, unseal it afterwards with the keys of that cluster.

      $ {program} operator raft join -leader-ca-cert=@ca.pem https://10.0.0.1:8200

  Discover the cluster instead:

      $ {program} operator raft join "provider=aws tag_key=cluster tag_value=a"
`,
  flags: JOIN_FLAGS,
  output: ['format'],
  async run(call) {
    const leader = atMostOne(call.args, '0-1');
    const given = call.flags;
    const scheme = given['auto-join-scheme'];
    if (!['', 'http', 'https'].includes(scheme)) {
      throw new Failure(1, `invalid scheme ${JSON.stringify(scheme)}; must either be http or https`);
    }
    const body = {
      ...(leader.includes('provider=')
        ? { auto_join: leader, auto_join_scheme: scheme, auto_join_port: given['auto-join-port'] }
        : { leader_api_addr: leader }),
      leader_ca_cert: pemOf(given['leader-ca-cert'], 'CA certificate', readChainFile),
      leader_client_cert: pemOf(given['leader-client-cert'], 'client certificate', readChainFile),
      leader_client_key: pemOf(given['leader-client-key'], 'client key', readTextFile),
      retry: given.retry,
      non_voter: given['non-voter'],
    };
    const client = await call.connect();
    const asked = client.json('POST', 'sys/storage/raft/join', { body });
    const joined = (await orFail('Error joining the node to the Raft cluster', asked)).get('joined') === true;
    return printResult(
      call.terminal,
      { joined },
      table([
        ['Key', 'Value'],
        ['Joined', String(joined)],
      ]),
    );
  },
});

function pemOf(value: string, what: string, read: (path: string) => string): string {
  if (!value.startsWith('@')) return value;
  const path = value.slice(1);
  try {
    return read(path);
  } catch (error) {
    if (error instanceof BinaryInput) throw error;
    throw new Failure(
      1,
      `Failed to parse leader ${what}: error reading file: open ${path}: ${fileCause(error)}`,
    );
  }
}

export const listPeers = command({
  name: 'operator raft list-peers',
  synopsis: 'Returns the Raft peer set',
  help: `
Usage: {program} operator raft list-peers [options]

  Lists the members of the Raft cluster.

      $ {program} operator raft list-peers
`,
  flags: drTokenFlag,
  output: ['format'],
  async run(call) {
    exactly(0, call.args);
    const asked = readWithDrToken(call, 'sys/storage/raft/configuration');
    const secret = await orFail('Error reading the raft cluster configuration', asked);
    if (secret === undefined) throw new Failure(2, 'No raft cluster configuration found');
    if (call.terminal.format !== 'table') return printSecret(call.terminal, secret);
    printWarnings(call.terminal, secret);
    const servers = mapOf(secret.data?.get('config')).get('servers');
    const rows = (isList(servers) ? servers : [])
      .filter(isMap)
      .map((server) => [
        textOf(server.get('node_id')),
        textOf(server.get('address')),
        server.get('leader') === true ? 'leader' : 'follower',
        goValue(server.get('voter') ?? false),
      ]);
    call.terminal.output(table([['Node', 'Address', 'State', 'Voter'], ...rows]));
    return 0;
  },
});

export const removePeer = command({
  name: 'operator raft remove-peer',
  synopsis: 'Removes a node from the Raft cluster',
  help: `
Usage: {program} operator raft remove-peer [options] <server id>

  Removes a node from the Raft cluster. To join again, the node needs an empty
  data directory.

      $ {program} operator raft remove-peer node1
`,
  flags: drTokenFlag,
  output: ['format'],
  run: (call) =>
    changePeer(
      call,
      'remove-peer',
      'Error removing the peer from raft cluster',
      'Peer removed successfully!',
    ),
});

export const promote = command({
  name: 'operator raft promote',
  synopsis: 'Promotes a permanent non-voter to a voter',
  help: `
Usage: {program} operator raft promote [options] <server id>

  Lets a permanent non-voter vote. Autopilot promotes it once it is stable.

      $ {program} operator raft promote node1
`,
  flags: drTokenFlag,
  output: ['format'],
  run: (call) => changePeer(call, 'promote', 'Error promoting server', 'Server promoted successfully!'),
});

export const demote = command({
  name: 'operator raft demote',
  synopsis: 'Demotes a voter to a permanent non-voter',
  help: `
Usage: {program} operator raft demote [options] <server id>

  Takes the vote from a node. It stays in the cluster, and never becomes active.

      $ {program} operator raft demote node1
`,
  flags: drTokenFlag,
  output: ['format'],
  run: (call) => changePeer(call, 'demote', 'Error demoting server', 'Server demoted successfully!'),
});

/** Sends the ID of one node to `path` below sys/storage/raft/. `failed` begins the error message. */
async function changePeer(
  call: Call<typeof drTokenFlag>,
  path: string,
  failed: string,
  done: string,
): Promise<void> {
  const id = exactly(1, call.args).trim();
  if (id === '') throw new Failure(1, 'Server id is required');
  await orFail(failed, writeWithDrToken(call, `sys/storage/raft/${path}`, { server_id: id }));
  call.terminal.output(done);
}
