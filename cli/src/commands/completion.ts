/** `completion SHELL`: prints the completion script for a shell. */
import { exactly } from '../arguments.ts';
import { command } from '../command.ts';
import { completionScript } from '../completion/scripts.ts';
import { Failure } from '../failure.ts';

export const completion = command({
  name: 'completion',
  synopsis: 'Prints a completion script for a shell',
  help: `
Usage: {program} completion SHELL

  Prints the completion script for bash, zsh or fish.

      $ source <({program} completion bash)
      $ {program} completion fish > ~/.config/fish/completions/{program}.fish

  "{program} -autocomplete-install" adds it to your shell startup files.
`,
  async run(call) {
    const shell = exactly(1, call.args);
    const script = completionScript(shell, call.program);
    if (script === undefined)
      throw new Failure(1, `Unknown shell: ${shell}. Supported shells are bash, zsh and fish.`);
    call.terminal.output(script);
  },
});
