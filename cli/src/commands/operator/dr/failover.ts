import { OVERRIDES } from '@holdfast/api/overrides';
import { command } from '../../../command.ts';
import { WITHOUT_WITNESS_FLAG } from './without-witness.ts';
import { runWorkflow, TAKE_OVER_FLAGS, WORKFLOW_FLAGS } from './workflow.ts';

export const drFailover = command({
  name: 'operator dr failover',
  synopsis: 'Fails over to this DR secondary after the primary is lost',
  help: `
Usage: {program} operator dr failover [options]

  Run it on the DR secondary when the primary is down. It shows each cluster's
  last contact with the primary and the possible data loss (RPO), asks for the
  cluster name, and promotes. It needs the on-call token, or else key shares.
  It requires -force if a readiness check fails, or if another cluster is still
  active, which risks split brain.

      $ {program} operator dr failover -dry-run
      $ {program} operator dr failover

  The warm standby of a Vault or OpenBao cannot fence its source: keep every
  node of the source stopped.

  In a script, with a token created beforehand:

      $ {program} operator dr failover -cluster=dublin -dr-token=- < token.txt

  If interrupted, run the same command again to resume. It ends with a report,
  which "operator dr report" shows again.
`,
  flags: {
    ...WORKFLOW_FLAGS,
    ...TAKE_OVER_FLAGS,
    ...WITHOUT_WITNESS_FLAG,
    force: { kind: 'bool', usage: OVERRIDES.failover },
  },
  output: ['format'],
  run: (call) => runWorkflow('failover', call),
});
