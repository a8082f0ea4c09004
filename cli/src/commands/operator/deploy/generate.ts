/** `operator deploy generate`: writes the files of a deployment. It opens no connection. */
import type { Plan } from '@holdfast/server/deploy/plan';
import { command } from '../../../command.ts';
import { printTree } from '../../../output/print.ts';
import { givenDeployment, orRefused, outFlag } from './given.ts';

export const deployGenerate = command({
  name: 'operator deploy generate',
  synopsis: 'Writes the files of a deployment from its description',
  help: `
Usage: {program} operator deploy generate [options] FILE

  Writes each node's hardened configuration and certificate, the configurations
  of HAProxy and Prometheus, and the policies. Keys go to the directory
  "secrets", and all other files may be kept in git. docs/deploy.md has an
  example of the description.

      $ {program} operator deploy generate deployment.hcl

  A later run keeps the keys, renews the certificates that are in the last
  third of their validity, and shows what it changes.

  The exit code is 1 if the description or a file is refused, and 2 while
  certificates from your own CA are missing.
`,
  output: ['format'],
  flags: {
    ...outFlag,
    'dry-run': { kind: 'bool', usage: 'Show the changes, and write nothing.' },
    overwrite: {
      kind: 'bool',
      usage:
        'Overrides the protection of files that were edited by hand. Risk: the edits no longer apply. Copies are kept in secrets/replaced.',
    },
    renew: { kind: 'bool', usage: 'Renew the certificates of all nodes now.' },
    'change-seal': {
      kind: 'bool',
      usage:
        'Overrides the refusal of a changed seal, as one step of a seal migration. Risk: without that migration, the nodes no longer unseal.',
    },
  },
  async run({ args, flags: given, terminal }) {
    const { description, folder } = await givenDeployment(args, given.out);
    const { planFiles } = await import('@holdfast/server/deploy/plan');
    const { applyChanges } = await import('@holdfast/server/deploy/apply');
    const primary = description.sites[0].name;
    const isDry = given['dry-run'];
    const options = {
      now: Date.now(),
      overwrites: given.overwrite,
      renewsAll: given.renew,
      changesSeal: given['change-seal'],
    };
    const plan = await orRefused(() => planFiles(description, folder, options));
    if (!isDry) await orRefused(() => applyChanges(folder, plan.changes));
    if (terminal.format === 'json' || terminal.format === 'yaml') {
      const changes = plan.changes.map(({ action, path, reason, diff }) => ({ action, path, reason, diff }));
      printTree(terminal, {
        dry_run: isDry,
        new: plan.isNew,
        first_primary: primary,
        changes,
        notes: plan.notes,
        unsigned: plan.unsigned,
      });
    } else {
      const paragraphs = [
        changeLines(plan).join('\n'),
        plan.notes.join('\n'),
        plan.isNew &&
          `${primary} starts as the primary. The setting "primary" chooses the site; by default it is the first one.`,
        conclusion(plan, isDry),
      ];
      terminal.output(paragraphs.filter(Boolean).join('\n\n'));
    }
    return plan.unsigned.length > 0 ? 2 : 0;
  },
});

/** Lists the changes. A first run shows one line for each directory instead of each file. */
function changeLines({ changes, isNew }: Plan): readonly string[] {
  if (isNew)
    return [
      ...new Set(
        changes.map(({ action, path }) => `${action.padEnd(8)}${path.replace(/(?<=nodes\/.+\/).+/, '')}`),
      ),
    ].sort();
  return changes.flatMap(({ action, path, reason, diff }) => [
    `${action.padEnd(8)}${path}${reason && ` (${reason})`}`,
    ...diff.map((line) => `    ${line}`),
  ]);
}

function conclusion({ changes, isNew, unsigned }: Plan, isDry: boolean): string {
  if (isDry && changes.length > 0) return 'This was a dry run: nothing was written.';
  if (unsigned.length > 0) {
    return `Certificates are missing for ${unsigned.join(', ')}.
Have your CA sign each requests/HOST.csr. Save the certificate with its intermediates as
signed/HOST.pem, and the root certificate as ca.pem. Then repeat this command.`;
  }
  if (changes.length === 0) return 'No changes.';
  return isNew
    ? `Generated a new deployment, with new keys. Keep a copy of secrets/ outside both sites.
Next, copy the files to the hosts and start the servers: see docs/deploy.md.`
    : 'The hosts still have the previous files: see docs/deploy.md#change-the-deployment.';
}
