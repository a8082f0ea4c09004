/** `operator raft demote ID`: makes a node a permanent non-voter. */
import { exactly } from '../../../arguments.ts';
import { command } from '../../../command.ts';
import { changePeer } from './change-peer.ts';
import { drTokenFlag } from './dr-token.ts';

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
  async run(call) {
    const id = exactly(1, call.args).trim();
    const failed = 'Error demoting server';
    await changePeer(call, { path: 'demote', id, failed });
    call.terminal.output('Server demoted successfully!');
    return 0;
  },
});
