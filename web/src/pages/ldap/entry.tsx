/** One role or library set. */
import { ldapCreds, ldapRotateRole, ldapStaticCred } from '@holdfast/api/endpoints/ldap';
import { NewUser, StaticPassword } from '../accounts/credentials.tsx';
import { EntryPage } from '../accounts/entry-page.tsx';
import { EntryForm } from './entry-form.tsx';
import { LDAP } from './kinds.ts';
import { Loans } from './loans.tsx';

export default function Entry() {
  return (
    <EntryPage
      engine={LDAP}
      Form={EntryForm}
      usage={(entry, { tab }, saves) => {
        if (tab === 'roles') return <NewUser {...entry} endpoint={ldapCreds} />;
        if (tab === 'libraries') return <Loans {...entry} saves={saves} />;
        return <StaticPassword key={saves} {...entry} endpoint={ldapStaticCred} rotate={ldapRotateRole} />;
      }}
    />
  );
}
