/** One role or library set. */
import { ldapCreds, ldapRotateRole, ldapStaticCred } from '@holdfast/api/endpoints/ldap';
import { NewUser, StaticPassword } from '../accounts/credentials.tsx';
import { EntryPage } from '../accounts/entry-page.tsx';
import { CheckOuts } from './check-outs.tsx';
import { EntryForm } from './entry-form.tsx';
import { LDAP } from './kinds.ts';

export default function Entry() {
  return (
    <EntryPage
      engine={LDAP}
      Form={EntryForm}
      usage={(entry, { tab }, saves) => {
        if (tab === 'roles') return <NewUser {...entry} endpoint={ldapCreds} />;
        if (tab === 'libraries') return <CheckOuts {...entry} saves={saves} />;
        return <StaticPassword key={saves} {...entry} endpoint={ldapStaticCred} rotate={ldapRotateRole} />;
      }}
    />
  );
}
