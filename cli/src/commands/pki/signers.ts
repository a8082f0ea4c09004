/** The commands that find out which issuer has signed which. */

import { sanitizePath } from '../../client/address.ts';
import type { Client } from '../../client/client.ts';
import { command } from '../../command.ts';
import { Failure, orFail } from '../../failure.ts';
import { printResult, printTree } from '../../output/print.ts';
import { table } from '../../output/table.ts';
import { mapOf, textOf } from '../../output/tree.ts';
import { readIssuer, relationOf } from './issuer.ts';

export const pkiVerifySign = command({
  name: 'pki verify-sign',
  synopsis: 'Check whether one issuer signed another',
  help: `
Usage: {program} pki verify-sign [options] PARENT CHILD

  Compares signature, subject and key ID. path_match means that the child's
  chain contains the parent. trust_match means that a chain of valid
  signatures and unexpired certificates leads from the child to the parent.

      $ {program} pki verify-sign pki/issuer/root pki_int/issuer/default
`,
  output: ['format'],
  async run({ args, connect, terminal }) {
    if (args.length !== 2)
      throw new Failure(1, `Incorrect arguments (expected PARENT and CHILD, got ${args.length})`);
    const client = await connect();
    const parent = await readIssuer(client, args[0] ?? '');
    const child = await readIssuer(client, args[1] ?? '');
    const relation = relationOf(parent, child);
    if (terminal.format !== 'table') return printTree(terminal, relation);
    terminal.output(`issuer:${parent.path}\nissued:${child.path}\n`);
    terminal.output(table([['field', 'value'], ...Object.entries(relation).map((row) => row.map(String))]));
    return 0;
  },
});

export const pkiListIntermediates = command({
  name: 'pki list-intermediates',
  synopsis: 'Find the issuers that a parent signed',
  help: `
Usage: {program} pki list-intermediates [options] PARENT [CHILD...]

  Shows for each issuer whether PARENT signed it. A CHILD is an issuer or a
  mount. The default is all PKI mounts.

      $ {program} pki list-intermediates -use_names pki/issuer/root
`,
  flags: {
    use_names: { kind: 'bool', usage: 'Show issuer names instead of IDs.' },
    subject_match: {
      kind: 'bool',
      default: true,
      usage: "The child's issuer must match the subject of the parent.",
    },
    key_id_match: {
      kind: 'bool',
      default: true,
      usage: "The child's authority key ID must match the key ID of the parent.",
    },
    direct_sign: {
      kind: 'bool',
      default: true,
      aliases: ['direct_verify'],
      usage: 'The key of the parent must have signed the child.',
    },
    indirect_sign: {
      kind: 'bool',
      default: true,
      aliases: ['indirect-sign'],
      usage: 'The chain of the child must lead to the parent.',
    },
    path_match: {
      kind: 'bool',
      aliases: ['path_contains'],
      usage: 'The chain of the child must contain the parent.',
    },
  },
  output: ['format'],
  async run({ args: [first, ...childPaths], flags, connect, terminal }) {
    if (first === undefined) throw new Failure(1, 'Not enough arguments (expected PARENT, got 0)');
    const client = await connect();
    const parent = await readIssuer(client, first);
    const needed: Readonly<Record<string, boolean>> = {
      ...flags,
      signature_match: flags.direct_sign,
      trust_match: flags.indirect_sign,
    };
    const matches = new Map<string, boolean>();
    for (const childPath of childPaths.length > 0 ? childPaths : await pkiMounts(client)) {
      for (const path of await issuersAt(client, sanitizePath(childPath), flags.use_names)) {
        const relation = relationOf(parent, await readIssuer(client, path));
        matches.set(
          path,
          Object.entries(relation).every(([name, holds]) => holds || !needed[name]),
        );
      }
    }
    const text = table([['intermediate', 'match?'], ...[...matches].map((row) => row.map(String))]);
    return printResult(terminal, matches, text);
  },
});

async function pkiMounts(client: Client): Promise<readonly string[]> {
  const mounts = await orFail('Error listing the mounts', client.read('sys/mounts'));
  return [...mapOf(mounts?.data)]
    .filter(([, mount]) => mapOf(mount).get('type') === 'pki')
    .map(([path]) => path);
}

async function issuersAt(client: Client, childPath: string, byName: boolean): Promise<readonly string[]> {
  if (/\/(?:issuer|cert)\//.test(childPath)) return [childPath];
  const listed = await orFail(
    `Error listing the issuers of ${childPath}`,
    client.list(`${childPath}/issuers`),
  );
  return [...mapOf(listed?.data?.get('key_info'))].map(
    ([id, info]) => `${childPath}/issuer/${(byName && textOf(mapOf(info).get('issuer_name'))) || id}`,
  );
}
