/** `operator step-down`: makes the active node hand over. */
import { exactly } from '../../arguments.ts';
import { command } from '../../command.ts';
import { orFail } from '../../failure.ts';

export const stepDown = command({
  name: 'operator step-down',
  synopsis: 'Forces the server to resign active duty',
  help: `
Usage: {program} operator step-down [options]

  Makes the active node step down so that a standby node takes over. If none
  does, the same node may become active again. It first waits up to 30 s for
  calls to external systems, and logs its progress.

      $ {program} operator step-down
`,
  async run(call) {
    exactly(0, call.args);
    const client = await call.connect();
    const { node } = await orFail('Error stepping down', client.request('PUT', 'sys/step-down'));
    call.terminal.output(`Success! Stepped down: ${node ?? client.addressText}`);
  },
});
