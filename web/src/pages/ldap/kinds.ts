/** The tabs of an LDAP engine. Pure. */
import { ldapLibrary, ldapRole, ldapStaticRole } from '@holdfast/api/endpoints/ldap';
import { ldapRoute } from '../../route-paths.ts';
import type { Engine } from '../accounts/engine.ts';

export const LDAP: Engine = {
  purpose:
    'Rotates the passwords of directory accounts, creates short-lived users, and lends shared accounts.',
  type: 'ldap',
  route: ldapRoute,
  kinds: [
    {
      tab: 'static-roles',
      one: 'static role',
      many: 'Static roles',
      list: ldapStaticRole,
      item: ldapStaticRole,
      purpose:
        'A static role rotates the password of an existing account in the directory under Configuration.',
      afterDeletion: 'The account keeps its last password, which the engine no longer stores.',
    },
    {
      tab: 'roles',
      one: 'dynamic role',
      many: 'Dynamic roles',
      list: ldapRole,
      item: ldapRole,
      purpose: 'A dynamic role creates a user for each request, and deletes it when its lease expires.',
      afterDeletion: 'Its users remain until their leases expire, and cannot be renewed.',
    },
    {
      tab: 'libraries',
      one: 'library set',
      many: 'Library sets',
      list: ldapLibrary,
      item: ldapLibrary,
      purpose:
        'A library set lends each of its accounts to one borrower at a time, and rotates the password afterwards.',
      afterDeletion: 'Its accounts keep their last passwords, which the engine no longer stores.',
    },
  ],
  moreTabs: [{ tab: 'configuration', many: 'Configuration', reads: 'config' }],
};
