/** sys/import/secret: a KV version 2 secret, as the API of another server shows it. */

import { sysImportSecret } from '@holdfast/api/endpoints/sys-import';
import { encodeDocument } from '../../../backends/engines/document.ts';
import type { History, Version } from '../../../backends/engines/kv-v2/history.ts';
import { importSecret, migratedHistory, migratedVersion } from '../../../backends/engines/kv-v2/import.ts';
import { loadHistoryToChange } from '../../../backends/engines/kv-v2/secrets.ts';
import { SETTINGS_FIELDS, settingsOf } from '../../../backends/engines/kv-v2/settings.ts';
import { mapPaced, type Pace, paceOf } from '../../../base/pace.ts';
import { withSubject } from '../../../model/logical/context.ts';
import { parseCustomMetadata } from '../../../model/logical/custom-metadata.ts';
import { eachRow, withGiven } from '../../../model/logical/field-table.ts';
import { type Json, NO_CONTENT } from '../../../model/logical/request.ts';
import { systemRoute } from '../../kernel/core.ts';
import { subjectOfField } from '../mount-subject.ts';
import { fieldsOf, mountViewAt, objectOf, timeOf } from './given.ts';

/** The source's age of deletion is stored as it is. */
const IMPORTED_FIELDS = {
  ...SETTINGS_FIELDS,
  deleteVersionAfterMs: { ...SETTINGS_FIELDS.deleteVersionAfterMs, parse: (ms: number) => ms },
};
const SETTING_TYPES = Object.fromEntries(eachRow(SETTINGS_FIELDS).map(([api, { type }]) => [api, type]));

export const secretRoute = withSubject(
  systemRoute(sysImportSecret, {
    async update({ tx, env, fields: { mount, path, metadata, documents = {} } }) {
      const storage = { ...(await mountViewAt(tx, mount, 'kv-v2')), env };
      const history = await historyOf(metadata, paceOf(env));
      await importSecret(storage, path, history, await loadHistoryToChange(storage, path), async (number) => {
        const document = documents[number];
        if (document === undefined) return undefined;
        return encodeDocument(env, document === null ? null : objectOf('a document', document));
      });
      return NO_CONTENT;
    },
  }),
  subjectOfField,
);

async function historyOf(metadata: Json, pace: Pace): Promise<History> {
  const given = fieldsOf('metadata', metadata, {
    versions: 'map',
    current_version: 'int',
    oldest_version: 'int',
    created_time: 'string',
    updated_time: 'string',
    current_metadata_version: 'int',
    custom_metadata: 'map',
  });
  const { current_version: currentVersion = 0, oldest_version: oldestVersion = 0, versions = {} } = given;
  const fields = fieldsOf('metadata', metadata, SETTING_TYPES);
  // The stored entry has `metadataVersion` before the last setting.
  const { deleteVersionAfterMs, ...settings } = settingsOf(withGiven(IMPORTED_FIELDS, undefined, { fields }));
  const numbers = Object.keys(versions);
  const history: History = {
    versions: Object.fromEntries(
      await mapPaced(numbers, pace, (number) => [number, versionOf(versions[number])] as const),
    ),
    currentVersion,
    oldestVersion,
    createdTime: timeOf(given.created_time) ?? 0,
    updatedTime: timeOf(given.updated_time) ?? 0,
    ...settings,
    metadataVersion: given.current_metadata_version,
    deleteVersionAfterMs,
    customMetadata: parseCustomMetadata(given.custom_metadata ?? {}, false),
  };
  return migratedHistory(history, {
    createdTime: given.created_time,
    updatedTime: given.updated_time,
    updatedBy: authorOf(metadata, 'last_updated_by'),
  });
}

function versionOf(shown: unknown): Version {
  const given = fieldsOf('a version', shown, {
    created_time: 'string',
    deletion_time: 'string',
    destroyed: 'bool',
  });
  const deletionTime = timeOf(given.deletion_time);
  const version: Version = {
    createdTime: timeOf(given.created_time) ?? 0,
    destroyed: given.destroyed ?? false,
    ...(deletionTime !== undefined && { deletionTime }),
  };
  return migratedVersion(version, {
    createdTime: given.created_time,
    deletionTime: given.deletion_time,
    createdBy: authorOf(shown, 'created_by'),
    deletedBy: authorOf(shown, 'deleted_by'),
  });
}

function authorOf(shown: unknown, field: string) {
  const author = objectOf('metadata', shown)[field];
  return author === null || author === undefined
    ? author
    : fieldsOf(field, { author }, { author: 'kvpairs' }).author;
}
