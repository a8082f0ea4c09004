/** `operator deploy up`: turns the started servers of a deployment into a protected DR pair. */

import { command } from '../../../command.ts';
import { Failure } from '../../../failure.ts';
import { httpFlags } from '../../../flags/standard-flags.ts';
import { timeField, timeFlag } from '../dr/backup/client.ts';
import { pgpKeys } from '../pgp.ts';
import { givenDeployment, outFlag } from './given.ts';

const LATEST = 'latest';
/** The clock of the workstation may be behind those of the servers. */
const SKEW_MS_MAX = 300_000;

function restoreTimeOf(text: string): string {
  const time = text.trim() === LATEST ? '' : timeField(text);
  if (Date.parse(time) > Date.now() + SKEW_MS_MAX)
    throw new Failure(2, `-time is in the future: ${time}. For the latest backup, use -time=${LATEST}.`);
  return time;
}

export const deployUp = command({
  name: 'operator deploy up',
  synopsis: 'Initializes and configures the servers of a deployment',
  help: `
Usage: {program} operator deploy up [options] DESCRIPTION

  Initializes both sites, and sets up audit devices, policies, logins, DR
  replication, backups and the witness. It verifies a backup, runs a drill and
  revokes the root token. The key shares, the passwords and the on-call token
  are written to the directory "secrets", and never printed.

  If it fails or is interrupted, run it again. It refuses a cluster that it has
  not initialized, and a second site that holds data. Once it has completed, a
  further run only shows the state of each node.

  With -rebuild it turns empty hosts into the pair again: single hosts from
  their site, a site from the primary, and both sites from the backup. It never
  empties a node that holds data. See docs/rebuild.md.

      $ {program} operator deploy up -rebuild deployment.hcl

  The addresses come from the description, and the CA from "ca.pem". The HTTP
  options do not apply, and VAULT_ADDR, VAULT_NAMESPACE and VAULT_SKIP_VERIFY
  are ignored. Only a rebuild beside a serving primary uses VAULT_TOKEN.
`,
  flags: {
    ...outFlag,
    'dry-run': { kind: 'bool', usage: 'Check the nodes and show the plan, without changing anything.' },
    'on-call-holder': {
      kind: 'string',
      nonEmpty: true,
      usage:
        'Person who gets the on-call token, and whom the audit log names. The default is the first administrator.',
    },
    'pgp-keys': {
      kind: 'string',
      nonEmpty: true,
      usage:
        'Comma-separated files with public PGP keys, one for each key share. Each share is written encrypted to its key.',
    },
    rebuild: { kind: 'bool', usage: 'Rebuild the hosts or sites that are empty.' },
    time: {
      ...timeFlag.time,
      usage: `With -rebuild of both sites. ${timeFlag.time.usage} A continued run keeps it, unless it is given "${LATEST}".`,
    },
    lineage: {
      kind: 'string',
      nonEmpty: true,
      usage:
        'With -rebuild of both sites: the cluster to restore, if the destination has backups of several.',
    },
    timeout: { kind: 'duration', default: 180_000, usage: 'How long each step waits for the servers.' },
  },
  async run(call) {
    const unused = [...call.given].find((name) => name in httpFlags && name !== 'non-interactive');
    if (unused !== undefined)
      throw new Failure(
        1,
        `-${unused} does not apply: the description and its directory say how to reach the servers`,
      );
    if (call.flags.timeout <= 0) throw new Failure(1, '-timeout must be greater than 0');
    const { rebuild, lineage } = call.flags;
    const misplaced = (rebuild ? ['pgp-keys'] : ['time', 'lineage']).find((name) => call.given.has(name));
    if (misplaced !== undefined)
      throw new Failure(1, `-${misplaced} ${rebuild ? 'does not apply to' : 'needs'} -rebuild`);
    const time = call.given.has('time') ? restoreTimeOf(call.flags.time) : undefined;
    const holder = call.flags['on-call-holder'];
    if (!/^(?:[a-z\d][\w.@-]{0,63})?$/i.test(holder))
      throw new Failure(1, '-on-call-holder can have up to 64 letters, digits, ".", "_", "@" and "-"');
    const { description, folder } = await givenDeployment(call.args, call.flags.out);
    // Not static imports: clients start without loading any of the server.
    const { bringUp } = await import('./up/bring-up.ts');
    const { sender } = await import('./up/requests.ts');
    return bringUp({
      call,
      description,
      folder,
      send: sender(call, description, folder),
      pgpKeys: pgpKeys('pgp-keys', call.flags['pgp-keys']),
      onCallHolder: holder || undefined,
      isDryRun: call.flags['dry-run'],
      ...{ rebuilds: rebuild, time, lineage, isNonInteractive: call.nonInteractive },
      timeoutMs: call.flags.timeout,
    });
  },
});
