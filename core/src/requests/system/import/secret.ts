/** sys/import/secret. Afterwards, as ever, a version has a document unless it is destroyed. */

import { sysImportSecret } from '@holdfast/api/endpoints/sys-import';
import { encodeDocument } from '../../../backends/engines/document.ts';
import type { History, Version } from '../../../backends/engines/kv-v2/history.ts';
import { checkMaxVersions } from '../../../backends/engines/kv-v2/numbers.ts';
import {
  dropVersions,
  loadHistoryToChange,
  storeHistory,
  storeVersion,
} from '../../../backends/engines/kv-v2/secrets.ts';
import { mapInTurns, type Pace, paceOf } from '../../../base/pace.ts';
import { badRequest } from '../../../base/refusal.ts';
import { withSubject } from '../../../model/logical/context.ts';
import { parseCustomMetadata } from '../../../model/logical/custom-metadata.ts';
import { type Json, NO_CONTENT } from '../../../model/logical/request.ts';
import { systemRoute } from '../../kernel/core.ts';
import { subjectOfField } from '../mount-subject.ts';
import { membersOf, objectOf, placeAt, timeOf } from './given.ts';

export const secretRoute = withSubject(
  systemRoute(sysImportSecret, {
    async update({ tx, env, fields: { mount, path, metadata, documents = {} } }) {
      if (/(?:^|\/)\.{0,2}(?:\/|$)|\p{Cc}/u.test(path)) throw badRequest('this path cannot be requested');
      const place = await placeAt(tx, mount, 'kv-v2');
      const pace = paceOf(env);
      const history = await historyOf(metadata, pace);
      const before = (await loadHistoryToChange(place, path))?.versions ?? {};
      const versions: Record<string, Version> = {};
      for (const [number, version] of Object.entries(history.versions)) {
        const document = version.destroyed ? undefined : documents[number];
        if (document !== undefined) {
          storeVersion(
            place,
            path,
            Number(number),
            await encodeDocument(env, document === null ? null : objectOf('a document', document)),
          );
        }
        const isStored =
          before[number]?.destroyed === false && before[number].createdTime === version.createdTime;
        versions[number] = document !== undefined || isStored ? version : { ...version, destroyed: true };
        await pace();
      }
      const ended = Object.keys(before).filter(
        (number) => !before[number]?.destroyed && versions[number]?.destroyed !== false,
      );
      dropVersions(place, path, ended.map(Number));
      storeHistory(place, path, { ...history, versions });
      return NO_CONTENT;
    },
  }),
  subjectOfField,
);

async function historyOf(metadata: Json, pace: Pace): Promise<History> {
  const given = membersOf('metadata', metadata, {
    versions: 'map',
    current_version: 'int',
    oldest_version: 'int',
    created_time: 'string',
    updated_time: 'string',
    max_versions: 'int',
    cas_required: 'bool',
    delete_version_after: 'duration',
    custom_metadata: 'map',
  });
  const { current_version: currentVersion = 0, oldest_version: oldestVersion = 0, versions = {} } = given;
  const numbers = Object.keys(versions);
  if (
    oldestVersion < 0 ||
    oldestVersion > currentVersion ||
    numbers.some((number) => !/^[1-9]\d*$/.test(number) || Number(number) > currentVersion)
  ) {
    throw badRequest('version numbers must be between 1 and current_version');
  }
  return {
    versions: Object.fromEntries(
      await mapInTurns(numbers, pace, (number) => [number, versionOf(versions[number])] as const),
    ),
    currentVersion,
    oldestVersion,
    createdTime: timeOf(given.created_time) ?? 0,
    updatedTime: timeOf(given.updated_time) ?? 0,
    maxVersions: checkMaxVersions(given.max_versions ?? 0),
    casRequired: given.cas_required ?? false,
    deleteVersionAfterMs: given.delete_version_after ?? 0,
    customMetadata: parseCustomMetadata(given.custom_metadata ?? {}, false),
  };
}

function versionOf(shown: unknown): Version {
  const given = membersOf('a version', shown, {
    created_time: 'string',
    deletion_time: 'string',
    destroyed: 'bool',
  });
  const deletionTime = timeOf(given.deletion_time);
  return {
    createdTime: timeOf(given.created_time) ?? 0,
    destroyed: given.destroyed ?? false,
    ...(deletionTime !== undefined && { deletionTime }),
  };
}
