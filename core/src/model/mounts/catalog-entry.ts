/** Validates plugin catalog entries, from a request or from a converted snapshot. */
import { badRequest } from '../../base/refusal.ts';
import { SINGLETON_TYPES } from './catalog.ts';
import { type CatalogEntry, EXTERNAL, isPluginName } from './external-plugins.ts';
import { isBuiltinVersion } from './plugin-version.ts';

/** A request to mount one of these never reaches the catalog. */
const RESERVED: ReadonlySet<string> = new Set([
  ...SINGLETON_TYPES,
  EXTERNAL,
  'generic',
  'kv-v1',
  'kv-v2',
  'plugin',
]);
/** The length of command, arguments and environment together. */
const LAUNCH_LENGTH_MAX = 64 * 1024;

/** Validates a catalog entry, or throws Refusal 400. The file is checked at each start of the plugin. */
export function checkedCatalogEntry(entry: CatalogEntry): CatalogEntry {
  const { name, version, sha256, command, args, env } = entry;
  if (!isPluginName(name))
    throw badRequest(
      'a plugin name has up to 128 letters, digits and "_", and between them also "/", ".", "-", "+" and "@"',
    );
  if (RESERVED.has(name)) throw badRequest(`the plugin name "${name}" is reserved`);
  if (isBuiltinVersion(version))
    throw badRequest(
      `version "${version}" is not allowed because 'builtin' is a reserved metadata identifier`,
    );
  if (sha256 === '') throw badRequest('missing SHA-256 value: give the checksum of the binary in sha256');
  if (/^[0-9a-f]{64}\s/.test(sha256))
    throw badRequest(
      'Could not decode SHA256 value from Hex: give only the 64 digits, without the file name or whitespace that sha256sum prints after them',
    );
  if (!/^[0-9a-f]{64}$/.test(sha256))
    throw badRequest('Could not decode SHA256 value from Hex: it must have 64 hexadecimal digits');
  if (command === '') throw badRequest('missing command value');
  if (!env.every((variable) => variable.indexOf('=') > 0))
    throw badRequest('each entry of env must have the form NAME=value');
  const launch = [command, ...args, ...env].join(' ');
  if (launch.length > LAUNCH_LENGTH_MAX || launch.includes('\0'))
    throw badRequest(
      `command, args and env are limited to ${LAUNCH_LENGTH_MAX} characters, none of them NUL`,
    );
  return entry;
}
