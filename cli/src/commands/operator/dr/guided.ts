/** The commands for the four guided operations. `workflow.ts` runs them. */

import { OVERRIDES } from '@holdfast/api/overrides';
import { command } from '../../../command.ts';
import { WITHOUT_WITNESS_FLAG } from './without-witness.ts';
import { JOIN_FLAGS, runWorkflow, TAKE_OVER_FLAGS, WORKFLOW_FLAGS } from './workflow.ts';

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

export const drSwitchover = command({
  name: 'operator dr switchover',
  synopsis: 'Swaps the roles of this DR secondary and its primary',
  help: `
Usage: {program} operator dr switchover [options]

  Run it on the DR secondary while the primary is running. It needs the on-call
  token, or else key shares. The primary stops accepting writes, sends its last
  WAL entries and becomes a DR secondary of this cluster. No data is lost, and
  the report shows the downtime. To fail back, run it on the former primary
  once that has rejoined.

      $ {program} operator dr switchover -dry-run
      $ {program} operator dr switchover

  On the warm standby of a Vault or OpenBao this is the planned cut-over. Stop
  the writes of the clients first. The command takes a last snapshot, waits
  until you have sealed or stopped the source, and promotes. The report tells
  whether anything was written after that snapshot. There is no failback.

  In a script, with a token created beforehand:

      $ {program} operator dr switchover -cluster=dublin -dr-token=- < token.txt

  If interrupted, run the same command again to resume. It ends with a report,
  which "operator dr report" shows again.
`,
  flags: { ...WORKFLOW_FLAGS, ...TAKE_OVER_FLAGS },
  output: ['format'],
  run: (call) => runWorkflow('switchover', call),
});

export const drFollow = command({
  name: 'operator dr follow',
  synopsis: 'Rejoins this cluster as a DR secondary of the current primary',
  help: `
Usage: {program} operator dr follow [options]

  Run it on a former primary and on its other DR secondaries. No data is
  wiped: unreplicated writes are kept as stranded writes. It needs the on-call
  token, or else key shares and a token that is valid on the current primary.

      $ {program} operator dr follow -dry-run
      $ {program} operator dr follow

  A fenced primary also accepts one of its regular tokens in -dr-token.

  In a script, with a token created beforehand:

      $ {program} operator dr follow -cluster=frankfurt -dr-token=- < token.txt

  If interrupted, run the same command again to resume. It ends with a report,
  which "operator dr report" shows again.
`,
  flags: { ...WORKFLOW_FLAGS, ...JOIN_FLAGS },
  output: ['format'],
  run: (call) => runWorkflow('follow', call),
});

export const drFailback = command({
  name: 'operator dr failback',
  synopsis: 'Makes this former primary the primary again',
  help: `
Usage: {program} operator dr failback [options]

  Run it on the former primary once it is running and unsealed. It rejoins as
  a DR secondary, catches up, and then performs a switchover. It needs the
  on-call token, or else key shares and a token of the current primary.

      $ {program} operator dr failback -dry-run
      $ {program} operator dr failback

  In a script, with a token created beforehand:

      $ {program} operator dr failback -cluster=frankfurt -dr-token=- < token.txt

  If interrupted, run the same command again to resume. It ends with a report,
  which "operator dr report" shows again.
`,
  flags: { ...WORKFLOW_FLAGS, ...TAKE_OVER_FLAGS, ...JOIN_FLAGS },
  output: ['format'],
  run: (call) => runWorkflow('failback', call),
});
