/** `operator raft promote ID`: lets a permanent non-voter become a voter. */
import { exactly } from '../../../arguments.ts';
import { command } from '../../../command.ts';
import { changePeer } from './change-peer.ts';
import { drTokenFlag } from './dr-token.ts';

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
  async run(call) {
    const id = exactly(1, call.args).trim();
    const failed = 'Error promoting server';
    await changePeer(call, { path: 'promote', id, failed });
    call.terminal.output('Server promoted successfully!');
    return 0;
  },
});
