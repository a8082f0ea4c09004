/** One connection, role or static role. */

import { databaseCreds, databaseRotateRole, databaseStaticCreds } from '@holdfast/api/endpoints/database';
import type { Json } from '../../api/call.ts';
import { NewUser, StaticPassword } from '../accounts/credentials.tsx';
import { EntryPage } from '../accounts/entry-page.tsx';
import { ConnectionState } from './connection-state.tsx';
import { EntryForm } from './entry-form.tsx';
import { DATABASE, type Kind } from './kinds.ts';
import { CREDENTIAL_FIELDS, flattened, LABELS } from './layout.ts';

export default function Entry() {
  return (
    <EntryPage
      engine={DATABASE}
      Form={EntryForm}
      summary={summaryOf}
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

/** Nested settings are shown beside the others, as in the form. */
function summaryOf({ item }: Kind, data: Json) {
  const fields = 'credential_config' in item.fields ? { ...item.fields, ...CREDENTIAL_FIELDS } : item.fields;
  return { endpoint: { ...item, fields }, data: flattened(data), labels: LABELS };
}
