/** `kv undelete -versions=N KEY`: restores deleted versions. */
import { command } from '../../command.ts';
import { actOnVersions, versionFlags } from './versions.ts';

export const kvUndelete = command({
  name: 'kv undelete',
  synopsis: 'Undeletes versions in the KV store',
  help: `
Usage: {program} kv undelete [options] KEY

  Restores soft-deleted versions. Destroyed versions cannot be restored.

      $ {program} kv undelete -mount=secret -versions=3 foo
      $ {program} kv undelete -versions=3 secret/foo
`,
  flags: versionFlags,
  flagsTitle: 'Common Options',
  output: ['format'],
  run: (call) => actOnVersions(call, 'undelete'),
});
