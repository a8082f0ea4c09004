/** A new connection, role or static role. */
import { databaseConnection, databaseConnections } from '@holdfast/api/endpoints/database';
import { useNames } from '../../api/use-names.ts';
import { useRead } from '../../api/use-read.ts';
import { Card, Loading, Notice } from '../../components/page.tsx';
import { useRouteParams } from '../../use-route-params.ts';
import { type EntryFormProps, kindOf } from '../accounts/engine.ts';
import { EngineHeader } from '../accounts/engine-header.tsx';
import { NewEntry } from '../accounts/new-entry.tsx';
import { EntryForm } from './entry-form.tsx';
import { DATABASE, type Kind } from './kinds.ts';
import { readOnlyStatements } from './layout.ts';

function NewForm(props: EntryFormProps<Kind>) {
  return <EntryForm {...props} isNew />;
}

export default function Create() {
  const { mount, tab } = useRouteParams();
  const kind = kindOf(DATABASE, tab);
  const { loading, names } = useNames(databaseConnections, {}, { mount });
  const first = useRead(
    databaseConnection,
    { name: names[0] },
    { mount, when: kind.tab === 'roles' && names.length > 0 },
  );
  const data = {
    db_name: names[0],
    creation_statements: first.answer ? readOnlyStatements(first.answer.data) : '',
    default_ttl: '1h',
    max_ttl: '24h',
  };
  return (
    <>
      <EngineHeader engine={DATABASE} mount={mount} />
      <Card title={`New ${kind.one}`}>
        {loading || first.loading ? (
          <Loading what="Loading the connections" />
        ) : (
          <NewEntry key={tab} engine={DATABASE} Form={NewForm} {...{ mount, kind, data }}>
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
