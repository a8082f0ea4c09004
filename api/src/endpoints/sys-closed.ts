/** sys/closed: data that the conversion of a Vault or OpenBao snapshot has kept, but that is not served. */
import { declareSys } from '../endpoint.ts';

export const sysClosed = declareSys({
  path: 'closed',
  synopsis: 'Lists the mounts and items of Vault or OpenBao that could not be converted.',
  description: `It covers all namespaces. The first page has all "mounts", and the database "connections" whose plugin is not registered. Each page has up to 1,000 "items", and "next" if more may follow.
To delete a closed mount, disable it.`,
  fields: {
    after: {
      type: 'string',
      in: 'query',
      default: '',
      description: 'The value of "next" in the previous page.',
    },
  },
  operations: { read: { summary: 'List the closed mounts and items.', access: 'sudo' } },
});

export const sysClosedItem = declareSys({
  path: 'closed/items/{id}',
  synopsis: 'Deletes a closed item with its stored entries.',
  description: 'This lifts no restriction. Its leases stay until sys/leases/revoke-force removes them.',
  fields: { id: { type: 'string', in: 'path', description: 'ID of the item, as sys/closed lists it.' } },
  operations: {
    delete: {
      summary: 'Delete a closed item.',
      access: 'sudo',
      status: 204,
      onPerformanceSecondary: 'local',
    },
  },
});

export const sysClosedMountOpen = declareSys({
  path: 'closed/mounts/{accessor}/open',
  synopsis: 'Opens a closed mount.',
  description:
    'The mount then serves without the entries and restrictions that could not be converted. One that lacks only its plugin opens by itself when that is registered.',
  fields: { accessor: { type: 'string', in: 'path', description: 'Accessor of the mount.' } },
  operations: {
    update: {
      summary: 'Open a closed mount.',
      access: 'sudo',
      status: 204,
      onPerformanceSecondary: 'refuse',
    },
  },
});
