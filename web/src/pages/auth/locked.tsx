/** Users that are locked out now, and how to let them in again. */
import { sysAuth } from '@holdfast/api/endpoints/sys-auth';
import { sysLockedUsers, sysLockedUserUnlock } from '@holdfast/api/endpoints/sys-locked-users';
import { call, type Json } from '../../api/call.ts';
import { useDenial } from '../../api/use-denial-reason.ts';
import { useRead } from '../../api/use-read.ts';
import { Button } from '../../components/button.tsx';
import { Filtered } from '../../components/filtered.tsx';
import { Card, Empty, ErrorNotice, Loading, PageHeader, Table } from '../../components/page.tsx';
import { useSending } from '../../components/use-sending.ts';
import { parseNamespace } from '../../session/namespace.ts';
import { useNamespace } from '../../session/use-store.ts';
import { parseMounts } from '../secrets/mounts.ts';

/** The polling interval. Lockouts expire and begin without any action on this page. */
const READ_AGAIN_MS = 10_000;

export default function LockedUsers() {
  const { answer, error, loading, again } = useRead(sysLockedUsers, {}, { everyMs: READ_AGAIN_MS });
  const methods = parseMounts(useRead(sysAuth).answer?.data);
  const users = lockedUsers(answer?.data, useNamespace());
  return (
    <>
      <PageHeader title="Locked users" crumbs={[{ to: '/auth', label: 'Auth methods' }]}>
        After repeated failed logins a user is locked out. The lockout expires automatically.
      </PageHeader>
      <Card title="Locked out now">
        <ErrorNotice error={error} title="The locked users cannot be listed" />
        {loading && <Loading what="Loading the list" />}
        {answer !== undefined && users.length === 0 && <Empty title="No users are locked out" />}
        {users.length > 0 && (
          <Filtered label="Locked users" items={users} text={({ name }) => name}>
            {(shown) => (
              <Table label="Locked users" columns={['User', 'Auth method', 'Unlock user']}>
                {shown.map((user) => (
                  <LockedRow
                    key={`${user.accessor} ${user.name}`}
                    user={user}
                    method={methods.find(({ accessor }) => accessor === user.accessor)?.path ?? user.accessor}
                    onUnlocked={again}
                  />
                ))}
              </Table>
            )}
          </Filtered>
        )}
      </Card>
    </>
  );
}

function LockedRow({
  user,
  method,
  onUnlocked,
}: {
  readonly user: LockedUser;
  readonly method: string;
  readonly onUnlocked: () => void;
}) {
  const whyNot = useDenial(`sys/locked-users/${user.accessor}/unlock/${user.name}`, 'update');
  const { busy, failure, send } = useSending();
  return (
    <tr>
      <td>
        <strong className="wide-name">{user.name}</strong>
      </td>
      <td>{method}</td>
      <td>
        <Button
          busy={busy}
          why={whyNot}
          aria-label={`Unlock ${user.name}`}
          onClick={() =>
            void send(async () => {
              await call(sysLockedUserUnlock, 'update', {
                mount_accessor: user.accessor,
                alias_identifier: user.name,
              });
              onUnlocked();
            })
          }
        >
          Unlock
        </Button>
        <ErrorNotice error={failure} />
      </td>
    </tr>
  );
}

type LockedUser = {
  readonly accessor: string;
  /** As the method names the user; for AppRole the id of a role. */
  readonly name: string;
};

type Listed = {
  readonly by_namespace?: readonly {
    readonly namespace_path?: string;
    readonly mount_accessors?: readonly {
      readonly mount_accessor: string;
      readonly alias_identifiers?: readonly string[];
    }[];
  }[];
};

/** Returns the locked users of `namespace`. The server also lists those of descendant namespaces, which must be unlocked there. */
function lockedUsers(data: Json | undefined, namespace = ''): readonly LockedUser[] {
  const { by_namespace: namespaces = [] } = (data ?? {}) as Listed;
  return namespaces
    .filter(({ namespace_path: path = '' }) => parseNamespace(path) === namespace)
    .flatMap(({ mount_accessors: mounts = [] }) => mounts)
    .flatMap(({ mount_accessor: accessor, alias_identifiers: names = [] }) =>
      names.map((name) => ({ accessor, name })),
    );
}
