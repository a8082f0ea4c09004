/** `operator raft join`: makes an uninitialized node join a Raft cluster. */
import { atMostOne } from '../../../arguments.ts';
import { command } from '../../../command.ts';
import { Failure, orFail } from '../../../failure.ts';
import { flags } from '../../../flags/flag.ts';
import { fileCause } from '../../../input/file-cause.ts';
import { BinaryInput, readChainFile, readTextFile } from '../../../input/text-file.ts';
import { printTree } from '../../../output/print.ts';
import { table } from '../../../output/table.ts';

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
    if (call.terminal.format !== 'table') return printTree(call.terminal, { joined });
    call.terminal.output(
      table([
        ['Key', 'Value'],
        ['Joined', String(joined)],
      ]),
    );
    return 0;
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
