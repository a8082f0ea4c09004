/** One connection, role or static role. */
import { EntryPage } from '../accounts/entry-page.tsx';
import { ConnectionState } from './connection-state.tsx';
import { NewUser, StaticPassword } from './credentials.tsx';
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
          roles: <NewUser {...entry} />,
          'static-roles': <StaticPassword key={saves} {...entry} />,
        })[tab]
      }
    />
  );
}
