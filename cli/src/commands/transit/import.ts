/** The commands that import a key, or a version of one. */

import { command } from '../../command.ts';
import { importKey } from './wrapped-key.ts';

export const transitImport = command({
  name: 'transit import',
  synopsis: 'Import a key into the Transit secrets engines',
  help: `
Usage: {program} transit import PATH KEY [options...]

  Imports existing key material as a new key. PATH is the path of the new key.
  KEY is a file (@key.pem), "-" for stdin, or the key itself in base64: PKCS#8
  for RSA, ECDSA and Ed25519, raw bytes for AES, ChaCha20 and HMAC.

      $ {program} transit import transit/keys/my-key @key.pem type=rsa-2048

  The key is wrapped with the engine's wrapping key before it leaves this
  machine. The other arguments (type, exportable, allow_rotation and so on)
  are settings of the key.
`,
  run: (call) => importKey(call, 'import'),
});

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
