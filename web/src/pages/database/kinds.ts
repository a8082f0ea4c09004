/** The three kinds of entries of a database engine. Pure. */
import {
  databaseConnection,
  databaseConnections,
  databaseRole,
  databaseRoles,
  databaseStaticRole,
  databaseStaticRoles,
} from '@holdfast/api/endpoints/database';
import { databaseRoute } from '../../route-paths.ts';
import type { Kind as AnyKind, Engine } from '../accounts/engine.ts';

export type Kind = AnyKind<'connections' | 'roles' | 'static-roles'>;

export const CONNECTIONS: Kind = {
  tab: 'connections',
  one: 'connection',
  many: 'Connections',
  list: databaseConnections,
  item: databaseConnection,
  purpose:
    'A connection holds the address of a database and the credentials of the engine. Each role uses one.',
  afterDeletion:
    'Its roles stop working, and a rotated root password is lost. Its users are still dropped when their leases expire.',
};

const KINDS: Engine<Kind>['kinds'] = [
  CONNECTIONS,
  {
    tab: 'roles',
    one: 'role',
    many: 'Roles',
    list: databaseRoles,
    item: databaseRole,
    purpose: 'A role creates a database user for each request, and drops it when its lease expires.',
    afterDeletion: 'Its users remain until their leases expire, and cannot be renewed.',
  },
  {
    tab: 'static-roles',
    one: 'static role',
    many: 'Static roles',
    list: databaseStaticRoles,
    item: databaseStaticRole,
    purpose: 'A static role rotates the password of an existing user.',
    afterDeletion:
      'The user stays in the database with its last password, which the engine no longer stores.',
  },
];

export const DATABASE: Engine<Kind> = {
  purpose:
    'Issues dynamic database users that expire with their leases, and rotates the passwords of static users.',
  type: 'database',
  route: databaseRoute,
  kinds: KINDS,
};
