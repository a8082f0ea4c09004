/** Completion scripts. All of them ask the program itself, with the line in COMP_LINE (see complete.ts). */

/** Returns the completion script; undefined for an unsupported shell. */
export function completionScript(shell: string, program: string): string | undefined {
  switch (shell) {
    case 'bash':
      return `complete -o default -C ${program} ${program}`;
    case 'zsh':
      // Initializes zsh's completion system if the startup file has not, because the rest depends on it.
      return `(( $+functions[compdef] )) || { autoload -U +X compinit && compinit -i }\n${earlierScript(shell, program)}`;
    case 'fish':
      return [
        `function __complete_${program}`,
        '    set -lx COMP_LINE (commandline -cp)',
        '    test -z (commandline -ct); and set COMP_LINE "$COMP_LINE "',
        `    ${program}`,
        'end',
        `complete -f -c ${program} -a "(__complete_${program})"`,
      ].join('\n');
    default:
      return undefined;
  }
}

/** The script that version 0.1.0 wrote into a shell's startup file, if it differs from the current one. */
export function earlierScript(shell: 'bash' | 'zsh', program: string): string | undefined {
  return shell === 'zsh'
    ? `autoload -U +X bashcompinit && bashcompinit\ncomplete -o default -C ${program} ${program}`
    : undefined;
}
