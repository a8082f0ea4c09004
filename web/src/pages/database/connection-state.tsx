/**
 * Shows whether the engine can log in to a connection's database, the rotations of its root password, and how many database users
 * it has found whose leases were lost in a failover.
 */
import { databaseRotateRoot, databaseStatus } from '@holdfast/api/endpoints/database';
import { call, type Json } from '../../api/call.ts';
import { useDenial } from '../../api/use-denial-reason.ts';
import { useRead } from '../../api/use-read.ts';
import { Button } from '../../components/button.tsx';
import { ActionButton } from '../../components/dialog.tsx';
import { ManualLink } from '../../components/manual-link.tsx';
import { Card, ErrorNotice, Loading, Notice, Rows } from '../../components/page.tsx';
import { countedText, utcText } from '../../components/time.ts';
import type { Entry } from '../accounts/engine.ts';

const PROBLEMS = {
  error: 'The engine cannot log in.',
  root_rotation_error: 'The engine cannot rotate or check the root password, and keeps retrying.',
  search_error:
    'The search for users whose leases were lost in a failover is failing. The engine keeps retrying.',
};

export function ConnectionState({ mount, name }: Entry) {
  const { answer, error, loading, again } = useRead(databaseStatus, { name }, { mount });
  const whyNot = useDenial(`${mount}rotate-root/${name}`, 'update');
  return (
    <Card title="State">
      <ErrorNotice error={error} title="The connection cannot be checked" />
      {loading && <Loading what="Connecting to the database" />}
      {answer !== undefined && <Facts data={answer.data} />}
      <div className="form-actions">
        <Button onClick={again}>Check again</Button>
        <ActionButton
          label="Rotate root password"
          kind="secondary"
          danger
          why={whyNot}
          title={`Rotate the root password of ${name}?`}
          confirm="Rotate"
          act={() => call(databaseRotateRoot, 'update', { name }, { mount }).then(again)}
        >
          <p>
            Only the engine will know the new password. Other clients that share this user are locked out.
          </p>
        </ActionButton>
      </div>
    </Card>
  );
}

function Facts({ data }: { readonly data: Json }) {
  const timeText = (field: string, none: string) =>
    data[field] === null ? none : utcText(String(data[field]));
  const problem = Object.entries(PROBLEMS).find(([field]) => data[field] !== '');
  return (
    <>
      {data['connected'] === true && <Notice tone="success" title="The engine can log in." />}
      {problem !== undefined && (
        <Notice tone="danger" title={problem[1]}>
          <p>
            Check that the database is up, and the address, credentials and privileges of this connection.{' '}
            <ManualLink page="databases" />
          </p>
          <p className="api-text">{String(data[problem[0]])}</p>
        </Notice>
      )}
      {data['lists_users'] === false && (
        <Notice tone="warning" title="The root user is not allowed to list users.">
          The engine needs that privilege to find users after a failover. In MySQL, grant SELECT on
          mysql.user.
        </Notice>
      )}
      <Rows
        rows={[
          { term: 'Last root rotation', value: timeText('last_root_rotation', 'Never') },
          { term: 'Next root rotation', value: timeText('next_root_rotation', 'Not scheduled') },
          {
            term: 'Found after failovers',
            value: countedText(Number(data['recovered_users']), 'user'),
            help: `A user whose lease was lost gets a new one. Last search: ${timeText('last_search', 'none')}.`,
          },
        ]}
      />
    </>
  );
}
