/** sys/raw: the decrypted storage, for repairs. */
import { declareSys } from '../endpoint.ts';
import { LIST_PAGE } from './paging.ts';

export const sysRaw = declareSys({
  path: 'raw/{path...}',
  synopsis: 'Reads and writes raw storage entries.',
  description: `Reads, lists, writes and deletes entries of the storage after decryption. It is available only with
\`raw_storage_endpoint = true\` in the configuration, for repairs under guidance: writes are not validated.

Keys begin with \`shared/\` (replicated to every secondary) or \`local/\` (to DR secondaries): \`shared/core/mounts\`,
\`shared/logical/<uuid of the mount>/...\`, \`local/token/...\`. The key material of the storage (keyring, sealed root key,
configuration of the seal, epochs) and what belongs to this cluster alone cannot be reached.`,
  fields: {
    path: { type: 'string', in: 'path', description: 'Key of the entry.' },
    value: { type: 'string', description: 'The new value.', sensitive: true },
    encoding: {
      type: 'string',
      description: '"base64" for values that are not text; it applies to reads and writes.',
      choices: ['', 'base64'],
    },
    compressed: { type: 'bool', description: 'Accepted from clients of Vault; nothing is compressed here.' },
    compression_type: { type: 'string', description: 'Only "" is possible: nothing is compressed here.' },
    ...LIST_PAGE,
  },
  operations: {
    read: { summary: 'Read an entry.', access: 'sudo' },
    update: { summary: 'Write an entry.', access: 'sudo', status: 204, onPerformanceSecondary: 'local' },
    delete: { summary: 'Delete an entry.', access: 'sudo', status: 204, onPerformanceSecondary: 'local' },
    list: { summary: 'List the names directly below a key.', access: 'sudo' },
  },
});
