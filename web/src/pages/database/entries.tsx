/** The connections, roles or static roles of a database engine. */
import { Link } from 'wouter';
import { taskPlace } from '../../places.ts';
import { usePlace } from '../../use-place.ts';
import { EntryList } from '../accounts/entry-list.tsx';
import { DATABASE } from './kinds.ts';

export default function Entries() {
  const { mount, tab } = usePlace();
  const hint = (
    <>
      The task <Link href={taskPlace('database', mount)}>Connect a database</Link> creates a connection, a
      role and the first credentials.
    </>
  );
  return <EntryList engine={DATABASE} hint={tab === 'connections' && hint} />;
}
