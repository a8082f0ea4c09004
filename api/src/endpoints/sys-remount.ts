/** Moving a mount to another path. */
import { declareSys } from '../endpoint.ts';

export const sysRemount = declareSys({
  path: 'remount',
  inNamespaces: true,
  synopsis: 'Moves a mount to another path.',
  description: `Moves a secrets engine or auth method. Its data moves with it; its leases are revoked. Policies that
name the old path are not changed.`,
  fields: {
    from: { type: 'string', description: 'Current mount path; auth methods with their "auth/".' },
    to: { type: 'string', description: 'New mount path.' },
  },
  operations: { update: { summary: 'Move a mount.', access: 'sudo', onPerformanceSecondary: 'forward' } },
});

export const sysRemountStatus = declareSys({
  path: 'remount/status/{migration_id}',
  inNamespaces: true,
  synopsis: 'Status of a mount move.',
  description: 'Shows the move for which sys/remount returned this ID.',
  fields: {
    migration_id: {
      type: 'string',
      uuid: true,
      in: 'path',
      description: 'The ID that sys/remount returned.',
    },
  },
  operations: { read: { summary: 'Show the state of a move.', access: 'token' } },
});
