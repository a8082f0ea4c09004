/** The connections, roles or static roles of a database engine. */
import { EntryList } from '../accounts/entry-list.tsx';
import { DATABASE } from './kinds.ts';

export default function Entries() {
  return <EntryList engine={DATABASE} />;
}
