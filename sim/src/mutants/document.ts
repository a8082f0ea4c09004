/** The table of mutants in docs/internals/guarantees.md, made of the mutants and the worlds that notice them. */
import { fileURLToPath } from 'node:url';
import { MUTANTS } from './all.ts';
import { knownKills } from './kill.ts';

export const GUARANTEES: string = fileURLToPath(
  new URL('../../../docs/internals/guarantees.md', import.meta.url),
);

const BEGIN = '<!-- mutants: made by `npm run sim -- --document` -->\n';
const END = '<!-- end of mutants -->';

/** The page `text` with its table as it must be now. */
export function documentWithMutants(text: string): string {
  const [before, rest] = text.split(BEGIN);
  const after = rest?.split(END)[1];
  if (before === undefined || after === undefined) throw new Error('the page has no place for the mutants');
  return `${before}${BEGIN}\n${table()}\n${END}${after}`;
}

function table(): string {
  const kills = knownKills();
  const rows = MUTANTS.map(({ name, file, breaks, profile = 'swarm', setup, also }) => {
    const kill = kills[name];
    const noticed =
      kill === undefined
        ? '**survives**'
        : `${kill.invariant} in ${profile} ${kill.seed}${setup ? ` (${setup})` : ''}`;
    const files = [...new Set([file, ...(also ?? []).map((edit) => edit.file)])];
    return `| ${name} | ${breaks} | ${files.map((each) => `\`${each}\``).join(', ')} | ${noticed} |`;
  });
  const killed = MUTANTS.filter(({ name }) => kills[name] !== undefined).length;
  return [
    `${killed} of ${MUTANTS.length} are noticed.`,
    '',
    '| Mutant | What goes wrong | Place in core/src | Noticed by |',
    '|---|---|---|---|',
    ...rows,
    '',
  ].join('\n');
}
