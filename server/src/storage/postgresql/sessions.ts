/** Detects running servers. Their sessions have an `application_name` that identifies the table. */
import type { PostgresqlConfig } from '../../config/database-stanza.ts';
import { Connection } from './connection.ts';

const QUERY_MS_MAX = 10_000;

const SESSIONS =
  'SELECT count(*)::int FROM pg_stat_activity WHERE datname = current_database() AND application_name = $1';

/** Counts the sessions that servers currently have on this table. */
export async function serverSessions(storage: PostgresqlConfig): Promise<number> {
  const connection = new Connection({ ...storage.address, applicationName: 'holdfast operator migrate' });
  try {
    const [row] = await connection.run(SESSIONS, [storage.address.applicationName ?? ''], QUERY_MS_MAX);
    return row?.[0] as number;
  } finally {
    await connection.close();
  }
}
