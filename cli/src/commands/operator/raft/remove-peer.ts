/** `operator raft remove-peer ID`: takes a member out of a Raft cluster. */
import { exactly } from '../../../arguments.ts';
import { command } from '../../../command.ts';
import { changePeer } from './change-peer.ts';
import { drTokenFlag } from './dr-token.ts';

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
  async run(call) {
    const id = exactly(1, call.args).trim();
    const failed = 'Error removing the peer from raft cluster';
    await changePeer(call, {
      path: 'remove-peer',
      id,
      failed,
    });
    call.terminal.output('Peer removed successfully!');
    return 0;
  },
});
