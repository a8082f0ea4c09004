/** A new connection, role or static role. */
import { databaseConnections } from '@holdfast/api/endpoints/database';
import { useNames } from '../../api/use-names.ts';
import { Card, Loading, Notice } from '../../components/page.tsx';
import { usePlace } from '../../use-place.ts';
import { kindOf } from '../accounts/engine.ts';
import { EngineHeader } from '../accounts/engine-header.tsx';
import { NewEntry } from '../accounts/new-entry.tsx';
import { EntryForm } from './entry-form.tsx';
import { DATABASE } from './kinds.ts';

export default function Create() {
  const { mount, tab } = usePlace();
  const kind = kindOf(DATABASE, tab);
  const { loading, names } = useNames(databaseConnections, {}, { mount });
  const data = { db_name: names[0], default_ttl: '1h', max_ttl: '24h' };
  return (
    <>
      <EngineHeader engine={DATABASE} mount={mount} />
      <Card title={`New ${kind.one}`}>
        {loading ? (
          <Loading what="Loading the connections" />
        ) : (
          <NewEntry key={tab} engine={DATABASE} Form={EntryForm} {...{ mount, kind, data }}>
            {kind.tab === 'static-roles' && (
              <Notice tone="warning" title="The user's password is rotated immediately.">
                To keep the current password until the first rotation, choose "Skip import rotation" under
                "More options".
              </Notice>
            )}
          </NewEntry>
        )}
      </Card>
    </>
  );
}
