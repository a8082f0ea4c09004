/** <mount>/byok-export/{destination}/{source}: exports keys, wrapped for import into another mount. */
import { transitByokExport, transitByokExportVersion } from '@holdfast/api/endpoints/transit-keys';
import { type Bytes, fromBase64 } from '../../../base/bytes.ts';
import { type Context, route } from '../../../model/logical/context.ts';
import type { Response } from '../../../model/logical/request.ts';
import { requestedVersions } from './export.ts';
import { internalError, userError } from './failure.ts';
import { getVersions, usableKey } from './key.ts';
import { oaepHash, wrapKey } from './wrapping-key.ts';

type Call = Context<typeof transitByokExport> | Context<typeof transitByokExportVersion>;

async function byokExport({ env, view, fields }: Call): Promise<Response> {
  const destination = await usableKey(view, fields.destination);
  if (destination === undefined) throw internalError('no such destination key to export to');
  const source = await usableKey(view, fields.source);
  if (source === undefined) throw internalError('no such source key for export');
  if (!source.exportable) throw userError('key is not exportable');
  const hash = oaepHash(fields.hash);
  if (!destination.type.startsWith('rsa-')) {
    throw internalError('unsupported key type in use; must be a rsa key');
  }
  const { latestVersion } = destination;
  const wrapping = (await getVersions(view, destination.name, [latestVersion])).get(latestVersion);
  const publicKey = fromBase64(wrapping?.publicKey ?? '') as Bytes;
  const keys: Record<string, string> = {};
  const versions = await requestedVersions(view, source, 'version' in fields ? fields.version : undefined);
  for (const [number, { privateKey, secret }] of versions) {
    const material = fromBase64(privateKey ?? secret ?? '') as Bytes;
    if (material.length === 0) throw internalError(`version ${number} has no private key`);
    keys[number] = await wrapKey(env, publicKey, material, hash);
  }
  return { data: { name: source.name, type: source.type, keys } };
}

export const byokExportRoute = route(transitByokExport, { read: byokExport });
export const byokExportVersionRoute = route(transitByokExportVersion, { read: byokExport });
