/** The connections, roles or static roles of a database engine. */
import { Link } from 'wouter';
import { taskRoute } from '../../route-paths.ts';
import { useRouteParams } from '../../use-route-params.ts';
import { EntryList } from '../accounts/entry-list.tsx';
import { DATABASE } from './kinds.ts';

export default function Entries() {
  const { mount, tab } = useRouteParams();
  const hint = (
    <>
      The task <Link href={taskRoute('database', mount)}>Connect a database</Link> creates a connection, a
      role and the first credentials.
    </>
  );
  return <EntryList engine={DATABASE} hint={tab === 'connections' && hint} />;
}
