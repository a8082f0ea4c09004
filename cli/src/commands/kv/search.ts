/** `kv search WORD...`: secrets by name, across folders and mounts. */
import { command } from '../../command.ts';
import { Failure, orFail } from '../../failure.ts';
import { printTree } from '../../output/print.ts';
import { isList, mapOf, textOf } from '../../output/tree.ts';

export const kvSearch = command({
  name: 'kv search',
  synopsis: 'Finds secrets by name across folders',
  help: `
Usage: {program} kv search [options] WORD...

  Prints every secret path that contains all the given words, ignoring case.
  Searches all KV engines that the token can list, and reads no values. The
  exit code is 2 if nothing matches.

      $ {program} kv search stripe prod
      $ {program} kv search -mount=secret -path=team/payments stripe
`,
  flags: {
    mount: { kind: 'string', usage: 'Search only this engine.' },
    path: {
      kind: 'string',
      usage: 'Search only under this folder. Without -mount, include the mount path.',
    },
  },
  output: ['format'],
  async run({ args, flags: { mount, path }, terminal, connect }) {
    if (args.length === 0) throw new Failure(1, 'Not enough arguments (expected at least 1, got 0)');
    const client = await connect();
    const query = { query: args.join(' '), path: `${mount}/${path}`, limit: '1000' };
    const found: string[] = [];
    let after = '';
    do {
      const data = mapOf(
        (await orFail('Error searching', client.read('sys/search', { ...query, after })))?.data,
      );
      const matches = data.get('matches');
      if (!isList(matches)) throw new Failure(2, 'Error searching: this server does not support sys/search');
      const paths = matches.map(mapOf).map((match) => textOf(match.get('mount')) + textOf(match.get('path')));
      if (terminal.format === 'table' && paths.length > 0) terminal.output(paths.join('\n'));
      found.push(...paths);
      after = textOf(data.get('next'));
    } while (after !== '');
    if (terminal.format !== 'table') printTree(terminal, found);
    else if (found.length === 0)
      terminal.error('No matching secrets found in the paths that this token can list.');
    return found.length === 0 ? 2 : 0;
  },
});
