/** The roles or library sets in one folder of an LDAP engine. */
import { EntryList } from '../accounts/entry-list.tsx';
import { LDAP } from './kinds.ts';

export default function Entries() {
  return <EntryList engine={LDAP} />;
}
