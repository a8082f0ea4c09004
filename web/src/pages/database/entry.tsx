/** One connection, role or static role. */

import { databaseCreds, databaseRotateRole, databaseStaticCreds } from '@holdfast/api/endpoints/database';
import { NewUser, StaticPassword } from '../accounts/credentials.tsx';
import { EntryPage } from '../accounts/entry-page.tsx';
import { ConnectionState } from './connection-state.tsx';
import { EntryForm } from './entry-form.tsx';
import { DATABASE } from './kinds.ts';

export default function Entry() {
  return (
    <EntryPage
      engine={DATABASE}
      Form={EntryForm}
      usage={(entry, { tab }, saves) =>
        ({
          connections: <ConnectionState key={saves} {...entry} />,
          roles: <NewUser {...entry} endpoint={databaseCreds} />,
          'static-roles': (
            <StaticPassword
              key={saves}
              {...entry}
              endpoint={databaseStaticCreds}
              rotate={databaseRotateRole}
            />
          ),
        })[tab]
      }
    />
  );
}
