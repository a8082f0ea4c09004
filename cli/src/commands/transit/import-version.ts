/** `transit import-version PATH KEY`: imports key material as the newest version of a previously imported key. */
import { command } from '../../command.ts';
import { importKey } from './wrapped-key.ts';

export const transitImportVersion = command({
  name: 'transit import-version',
  synopsis: 'Import key material into a new key version in the Transit secrets engines',
  help: `
Usage: {program} transit import-version PATH KEY [options...]

  Adds a version to a key that was imported. PATH is the path of the key; KEY
  is as in "{program} transit import".

      $ {program} transit import-version transit/keys/my-key @new-key.pem
`,
  run: (call) => importKey(call, 'import_version'),
});
