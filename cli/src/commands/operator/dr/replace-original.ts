/** `operator dr replace-original`: a copy takes the place of the cluster that it was copied from. */

import { command } from '../../../command.ts';
import { printResult } from '../../../output/print.ts';
import { requestDrData } from './long-work.ts';

export const drReplaceOriginal = command({
  name: 'operator dr replace-original',
  synopsis: 'Lets a restored or imported copy replace its original',
  help: `
Usage: {program} operator dr replace-original [options]

  A cluster with the data of another one is a copy, which leaves alone what
  it shares with that original. Run this when the original has stopped for
  good. This cluster then rotates its passwords, revokes its expired leases,
  continues its backups and takes its DR secondaries. If the original returns,
  it is fenced. Never run this in a rehearsal.

      $ {program} operator dr replace-original
`,
  output: ['format'],
  async run(call) {
    const done = await requestDrData<{ was_copy: boolean }>(
      await call.connect(),
      'Error replacing the original',
      'replace-original',
      {},
    );
    const text = done.was_copy
      ? 'Success! This cluster has replaced its original.'
      : 'This cluster is not a copy.';
    return printResult(call.terminal, done, text);
  },
});
