/** The commands for ACL policies. */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { exactly } from '../arguments.ts';
import { listKeys } from '../client/secret.ts';
import { type BaseCall, command, group } from '../command.ts';
import { Failure, orFail } from '../failure.ts';
import { fileCause } from '../input/file-cause.ts';
import { formatHcl, HclSyntaxError } from '../input/hcl-format.ts';
import { BinaryInput, readTextFile } from '../input/text-file.ts';
import { printResult, printTree } from '../output/print.ts';
import { textOf } from '../output/tree.ts';

export const policy = group({
  name: 'policy',
  synopsis: 'Interact with policies',
  help: `
Usage: {program} policy <subcommand> [options] [args]

  Manages ACL policies, which define what tokens can do.

      $ {program} policy list
      $ {program} policy read my-policy
      $ {program} policy write my-policy ./my-policy.hcl
      $ {program} policy delete my-policy
`,
});

export const policyList = command({
  name: 'policy list',
  synopsis: 'Lists the installed policies',
  help: `
Usage: {program} policy list [options]

  Lists the names of all policies.
`,
  output: ['format'],
  async run(call) {
    exactly(0, call.args);
    const client = await call.connect();
    const names = listKeys(await orFail('Error listing policies', client.list('sys/policies/acl')));
    if (names === undefined)
      throw new Failure(2, 'Error listing policies: data from server response is empty');
    if (call.terminal.format !== 'table') return printTree(call.terminal, names);
    for (const name of names) call.terminal.output(name);
    return 0;
  },
});

export const policyRead = command({
  name: 'policy read',
  synopsis: 'Prints the contents of a policy',
  help: `
Usage: {program} policy read [options] NAME

  Prints the text of a policy.

      $ {program} policy read my-policy
`,
  output: ['format'],
  async run(call) {
    const name = exactly(1, call.args).trim().toLowerCase();
    const client = await call.connect();
    const read = await orFail(`Error reading policy named ${name}`, client.read(`sys/policies/acl/${name}`));
    const policy = textOf(read?.data?.get('policy'));
    if (policy === '') throw new Failure(2, `No policy named: ${name}`);
    return printResult(call.terminal, { policy }, policy.trim());
  },
});

export const policyWrite = command({
  name: 'policy write',
  synopsis: 'Uploads a named policy from a file',
  help: `
Usage: {program} policy write [options] NAME PATH

  Uploads a policy from a file; PATH "-" reads from stdin.

      $ {program} policy write my-policy /tmp/policy.hcl
      $ cat my-policy.hcl | {program} policy write my-policy -
`,
  async run(call) {
    const [given, path] = exactly(2, call.args);
    const name = given.toLowerCase().trim();
    const client = await call.connect();
    const policy = await policyText(call, path.trim());
    await orFail('Error uploading policy', client.write(`sys/policies/acl/${name}`, { policy }));
    if (given !== name) call.terminal.warn(`Policy name was converted from "${given}" to "${name}"`);
    call.terminal.output(`Success! Uploaded policy: ${name}`);
  },
});

async function policyText(call: BaseCall, path: string): Promise<string> {
  if (path === '-') return call.host.stdin.readAll();
  try {
    return readTextFile(path);
  } catch (error) {
    if (error instanceof BinaryInput) throw new Failure(2, `Error reading policy file: ${error.message}`);
    throw new Failure(2, `Error opening policy file: open ${path}: ${fileCause(error)}`);
  }
}

export const policyDelete = command({
  name: 'policy delete',
  synopsis: 'Deletes a policy by name',
  help: `
Usage: {program} policy delete [options] NAME

  Deletes a policy. Tokens with the policy lose its permissions immediately.
  "default" and "root" cannot be deleted.

      $ {program} policy delete my-policy
`,
  async run(call) {
    const name = exactly(1, call.args).trim().toLowerCase();
    const client = await call.connect();
    await orFail(`Error deleting ${name}`, client.delete(`sys/policies/acl/${name}`));
    call.terminal.output(`Success! Deleted policy: ${name}`);
  },
});

/** `policy fmt PATH`: rewrites a policy file in the canonical format. It contacts no server. */
export const policyFmt = command({
  name: 'policy fmt',
  synopsis: 'Formats a policy on disk',
  help: `
Usage: {program} policy fmt [options] PATH

  Rewrites a policy file in the standard format: two-space indentation and
  aligned equals signs.

      $ {program} policy fmt my-policy.hcl
`,
  async run(call) {
    const given = exactly(1, call.args).trim();
    const path = given.startsWith('~/') ? join(call.host.homeDirectory, given.slice(2)) : given;
    const text = attempt('Error reading source file', path, () => readTextFile(path));
    let formatted: string;
    try {
      formatted = formatHcl(text);
    } catch (error) {
      if (!(error instanceof HclSyntaxError)) throw error;
      throw new Failure(1, `failed to parse policy: ${error.message}`);
    }
    attempt('Error writing result', path, () => writeFileSync(path, formatted));
    call.terminal.output(`Success! Formatted policy: ${path}`);
  },
});

function attempt<T>(what: string, path: string, action: () => T): T {
  try {
    return action();
  } catch (error) {
    if (error instanceof BinaryInput) throw new Failure(1, `${what}: ${error.message}`);
    throw new Failure(1, `${what}: open ${path}: ${fileCause(error)}`);
  }
}
