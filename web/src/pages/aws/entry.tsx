/** One role or static role. */
import { EntryPage } from '../accounts/entry-page.tsx';
import { NewCredentials, StaticKey } from './credentials.tsx';
import { AWS, LABELS } from './kinds.ts';
import { RoleForm } from './role-form.tsx';

export default function Entry() {
  return (
    <EntryPage
      engine={AWS}
      Form={RoleForm}
      summary={() => ({ labels: LABELS })}
      usage={(entry, { tab }, saves) =>
        tab === 'roles' ? <NewCredentials {...entry} saves={saves} /> : <StaticKey key={saves} {...entry} />
      }
    />
  );
}
