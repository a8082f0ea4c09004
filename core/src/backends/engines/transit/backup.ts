/** <mount>/backup/{name} and <mount>/restore: a key in the form that Vault and OpenBao write and read. */

import { transitBackup, transitRestore, transitRestoreNamed } from '@holdfast/api/endpoints/transit-keys';
import { toBase64, utf8 } from '../../../base/bytes.ts';
import { JSON_FREE_FORM_LIMITS, readJsonBody } from '../../../base/json.ts';
import { jsonText } from '../../../base/json-text.ts';
import { JSON_FREE_FORM_STRING_MAX } from '../../../base/limits.ts';
import { paceOf, runPaced, type Steps } from '../../../base/pace.ts';
import { Refusal } from '../../../base/refusal.ts';
import { type Context, type Route, route } from '../../../model/logical/context.ts';
import { NO_CONTENT, type Response } from '../../../model/logical/request.ts';
import { attempt } from './batch.ts';
import { base64Bytes, ItemFailure, internalError, userError } from './failure.ts';
import { deleteKey, getKey, type Key, keyName, putKey, putVersion, usableKey, versionsFrom } from './key.ts';
import { hasRecovered } from './recovered.ts';
import { fromVault, migratedEvent, toVault } from './vault-policy.ts';

const TOO_LONG = `This backup is longer than the ${JSON_FREE_FORM_STRING_MAX} characters that restore accepts; trim the key, or save a snapshot.`;
/** The warning for a key with recovered keys: material that a former primary generated under the same version numbers. */
const WITHOUT_RECOVERED =
  "This backup lacks the key's recovered keys, which Vault's format cannot hold. Rewrap their ciphertexts first, or save a snapshot.";

async function backup({ env, view, fields }: Context<typeof transitBackup>): Promise<Response> {
  const key = await usableKey(view, fields.name);
  if (key === undefined) throw internalError(`key ${JSON.stringify(fields.name)} not found`);
  if (!key.exportable) throw internalError('exporting is disallowed on the policy');
  if (!key.allowPlaintextBackup) throw internalError('plaintext backup is disallowed on the policy');
  const next: Key = { ...key, backupInfo: { time: env.clock.now(), version: key.latestVersion } };
  putKey(view, next);
  const versions = await versionsFrom(view, key, Math.max(1, key.minAvailableVersion));
  const pace = paceOf(env);
  const document = await runPaced(toVault(env, { key: next, versions }), pace);
  const data = { backup: toBase64(utf8(await runPaced(jsonText(document), pace))) };
  const warnings = [
    ...(data.backup.length > JSON_FREE_FORM_STRING_MAX ? [TOO_LONG] : []),
    ...(hasRecovered({ key, versions }) ? [WITHOUT_RECOVERED] : []),
  ];
  return warnings.length > 0 ? { data, warnings } : { data };
}

type Restore = Context<typeof transitRestore> | Context<typeof transitRestoreNamed>;
async function restore({ env, view, fields }: Restore): Promise<Response> {
  if ((fields.backup ?? '') === '') throw userError("'backup' must be supplied");
  const pace = paceOf(env);
  const document = await runPaced(backupDocument(fields.backup ?? ''), pace);
  const { key, versions } = await runPaced(fromVault(env, document, fields.name ?? ''), pace);
  const name = keyName(key.name);
  const before = await getKey(view, name);
  if (before !== undefined && !fields.force)
    throw internalError(`key ${JSON.stringify(name)} already exists`);
  if (before !== undefined) deleteKey(view, before);
  const event = migratedEvent(document) ?? {
    restoreInfo: { time: env.clock.now(), version: key.latestVersion },
  };
  putKey(view, { ...key, ...event });
  for (const [number, version] of versions) putVersion(view, name, number, version);
  return NO_CONTENT;
}

function* backupDocument(encoded: string): Steps<unknown> {
  const bytes = attempt(() => base64Bytes(encoded));
  if (bytes instanceof ItemFailure) throw internalError(bytes.text);
  try {
    return yield* readJsonBody(bytes, JSON_FREE_FORM_LIMITS);
  } catch (failure) {
    if (!(failure instanceof Refusal)) throw failure;
    throw internalError('the backup cannot be read: it is not JSON');
  }
}

export const backupRoutes: readonly Route[] = [
  route(transitBackup, { read: backup }),
  route(transitRestore, { update: restore }),
  route(transitRestoreNamed, { update: restore }),
];
