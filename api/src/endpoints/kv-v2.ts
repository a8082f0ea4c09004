/** KV version 2: documents with versions, soft deletion and metadata. */
import { declareIn, type Field } from '../endpoint.ts';
import { LIST_PAGE, SCAN } from './paging.ts';

const declare = declareIn('kv-v2');

const PATH = { type: 'string', in: 'path', description: 'Path of the secret.' } as const satisfies Field;

const MAX_VERSIONS = 'How many versions of a secret are kept; older ones are removed by later writes.';

export const kvV2Config = declare({
  path: 'config',
  synopsis: 'Settings that apply to every secret of this mount.',
  description: `Where a secret has its own settings, the higher max_versions and the shorter
delete_version_after apply, and either can require cas.

  max_versions           versions kept per secret; 0 means the default of 10
  cas_required           every write must name the version it replaces
  delete_version_after   age at which a version counts as deleted`,
  fields: {
    max_versions: { type: 'int', description: `${MAX_VERSIONS} 0 means 10.` },
    cas_required: { type: 'bool', description: 'Whether every write must give the "cas" option.' },
    metadata_cas_required: {
      type: 'bool',
      description: 'Whether every write of metadata must give "metadata_cas".',
    },
    delete_version_after: {
      type: 'duration',
      description:
        'Age at which a new version counts as deleted. 0 clears it; a negative value turns it off for all secrets.',
    },
  },
  operations: {
    read: { summary: 'Read the settings of the mount.', access: 'token' },
    update: { summary: 'Change the settings of the mount.', access: 'token', status: 204 },
  },
});

export const kvV2Data = declare({
  path: 'data/{path...}',
  synopsis: 'Reads, writes, patches and deletes versions of a secret.',
  description: `A write stores "data" as a new version and leaves the older ones readable. A patch merges "data" into the current
version (JSON merge patch, RFC 7396: null removes a field) and stores the result as a new version. A delete marks the
current version as deleted; undelete brings it back.

With the option "cas" a write succeeds only when the current version is the one named; 0 means that the
secret must not exist yet.

A read returns the values in "data.data", and the version in "data.metadata.version".`,
  fields: {
    path: PATH,
    version: {
      type: 'int',
      in: 'query',
      description: 'Version to read. 0 is the current one.',
    },
    options: {
      type: 'map',
      description:
        'Write options. With "cas" (check-and-set), the write succeeds only if that is the current version.',
    },
    data: {
      type: 'map',
      description: 'Required. The key-value pairs to store, or with PATCH to merge.',
      sensitive: true,
    },
  },
  operations: {
    read: { summary: 'Read a version of a secret.', access: 'token' },
    update: { summary: 'Write a new version of a secret.', access: 'token' },
    patch: { summary: 'Merge changes into the current version.', access: 'token' },
    delete: { summary: 'Mark the current version as deleted.', access: 'token', status: 204 },
  },
});

const VERSIONS = {
  type: 'list',
  description: 'Required. Version numbers to act on.',
} as const satisfies Field;

export const kvV2Delete = declare({
  path: 'delete/{path...}',
  synopsis: 'Marks versions as deleted.',
  description: `Marks the given versions as deleted. Reads no longer return them; their data stays and undelete
brings it back.`,
  fields: { path: PATH, versions: VERSIONS },
  operations: { update: { summary: 'Mark versions as deleted.', access: 'token', status: 204 } },
});

export const kvV2Undelete = declare({
  path: 'undelete/{path...}',
  synopsis: 'Undeletes versions.',
  description: 'Undeletes the given soft-deleted versions. Destroyed versions cannot be restored.',
  fields: { path: PATH, versions: VERSIONS },
  operations: { update: { summary: 'Undelete versions.', access: 'token', status: 204 } },
});

export const kvV2Destroy = declare({
  path: 'destroy/{path...}',
  synopsis: 'Permanently removes the data of versions.',
  description: 'Deletes the data of the given versions from the storage. Only their metadata stays.',
  fields: { path: PATH, versions: VERSIONS },
  operations: {
    update: { summary: 'Permanently remove the data of versions.', access: 'token', status: 204 },
  },
});

export const kvV2Metadata = declare({
  path: 'metadata/{path...}',
  synopsis: 'Metadata and settings of a secret; lists secrets.',
  description: `Reads and changes the settings of one secret and describes its versions. A delete permanently removes the secret with
all its versions and its history.

custom_metadata holds up to 64 string pairs, keys up to 128 and values up to 512 bytes, all printable.`,
  fields: {
    path: PATH,
    cas_required: {
      type: 'bool',
      description:
        'Whether every write of this secret must give the "cas" option. The mount may demand it anyway.',
    },
    max_versions: {
      type: 'int',
      description: `${MAX_VERSIONS} The larger of this and the mount's setting applies.`,
    },
    delete_version_after: {
      type: 'duration',
      description:
        "Age at which a new version counts as deleted; the shorter of this and the mount's setting applies.",
    },
    metadata_cas: {
      type: 'int',
      description:
        'Check-and-set: the write succeeds only if this is the current_metadata_version. 0 for a new secret.',
    },
    metadata_cas_required: {
      type: 'bool',
      description:
        'Whether every write of this metadata must give "metadata_cas". The mount may demand it anyway.',
    },
    custom_metadata: { type: 'map', description: 'String pairs that describe the secret. Not secret.' },
    exclude_deleted: {
      type: 'bool',
      description: 'For lists: leaves out the secrets whose current version is deleted.',
    },
    ...LIST_PAGE,
    ...SCAN,
  },
  operations: {
    read: { summary: 'Read the metadata of a secret.', access: 'token' },
    list: { summary: 'List the names directly below a path.', access: 'token' },
    update: { summary: 'Set the metadata of a secret.', access: 'token', status: 204 },
    patch: { summary: 'Merge changes into the metadata of a secret.', access: 'token', status: 204 },
    delete: { summary: 'Remove a secret with all its versions.', access: 'token', status: 204 },
  },
});

export const kvV2DetailedMetadata = declare({
  path: 'detailed-metadata/{path...}',
  synopsis: 'Lists secrets together with their metadata.',
  description: 'Like LIST on metadata/, with the metadata of each secret in key_info. Folders have none.',
  fields: { path: PATH, ...LIST_PAGE, ...SCAN },
  operations: { list: { summary: 'List names with their metadata.', access: 'token' } },
});

export const kvV2Subkeys = declare({
  path: 'subkeys/{path...}',
  synopsis: 'Shows the structure of a secret without its values.',
  description: `Reads a version of a secret and replaces every value by null, so that its structure can be seen by
those who may not see the values. Fields below "depth" levels are shown as null too.`,
  fields: {
    path: PATH,
    version: { type: 'int', in: 'query', description: 'Version to read. 0 is the current one.' },
    depth: { type: 'int', in: 'query', description: 'Levels to show. 0 shows all.' },
  },
  operations: { read: { summary: 'Read the structure of a secret.', access: 'token' } },
});

export const kvV2InvalidPath = declare({
  path: '{path...}',
  synopsis: 'Explains how this mount is addressed.',
  description: `Secrets of this mount are versioned: their data is under data/, their metadata under metadata/. The paths are

  config              settings of the mount
  data/...            versions of a secret
  metadata/...        settings and history of a secret, LIST
  delete/...          mark versions as deleted
  undelete/...        bring deleted versions back
  destroy/...         remove the data of versions for good
  subkeys/...         structure of a secret without values

Any other path returns 404 with a warning.`,
  freeForm: true,
  fields: { path: { type: 'string', in: 'path', description: 'Any other path.' }, ...SCAN },
  operations: {
    read: { summary: 'Returns 404 with a warning.', access: 'token' },
    update: { summary: 'Returns 404 with a warning.', access: 'token' },
    patch: { summary: 'Returns 404 with a warning.', access: 'token' },
    delete: { summary: 'Returns 404 with a warning.', access: 'token' },
    list: { summary: 'Returns 404 with a warning.', access: 'token' },
  },
});
