/** Revocations and restrictions among the lost writes. They have no effect until an operator applies them here. */

import { call } from '../../api/call.ts';
import { useDenialReason } from '../../api/use-denial-reason.ts';
import { dataOf, useTypedRead } from '../../api/use-typed-read.ts';
import { ActionButton } from '../../components/dialog.tsx';
import { Card, ErrorNotice, Loading } from '../../components/page.tsx';
import { type PickRow, PickTable } from '../../components/pick-table.tsx';
import { countedText, utcText } from '../../components/time.ts';
import { type Outcome, useBulkAction } from './outcome.tsx';
import { type ReplicationType, TYPES } from './types.ts';

type Credential = {
  readonly id: string;
  readonly kind: string;
  readonly name: string;
  readonly path: string;
  readonly action: string;
  readonly revoked_time: string | null;
  readonly changed_since: boolean;
  /** It is reapplied only if it is selected by its ID. `reason` says why. */
  readonly needs_id: boolean;
  readonly reason: string;
};
type Revived = {
  readonly credentials: readonly Credential[];
  readonly complete: boolean;
  readonly reason: string;
};
type Results = {
  readonly revoked: number;
  readonly results: readonly { readonly name: string; readonly result: string; readonly reason: string }[];
};

export function RevivedCard({ type }: { readonly type: ReplicationType }) {
  const { data, error, loading, again } = useTypedRead<Revived>(TYPES[type].revived);
  const request = `sys/replication/${type}/revived/revoke`;
  const whyNot = useDenialReason([request]);
  const { picked, setPicked, settle, notices } = useBulkAction(data, again);
  const credentials = data?.credentials ?? [];
  const unchanged = credentials.filter(({ changed_since, needs_id }) => !changed_since && !needs_id);
  const ids = picked.size > 0 ? [...picked] : unchanged.map(({ id }) => id);
  const verb = credentials.every(({ action }) => action === 'revoke') ? 'Revoke' : 'Reapply';
  const revoke = async (): Promise<Outcome> => {
    const { revoked, results } = dataOf<Results>(
      await call(TYPES[type].revokeRevived, 'update', { ids }, { patient: true }),
    );
    const failures = results
      .filter(({ result }) => result === 'failed')
      .map(({ name, reason }) => `${name}: ${reason}`);
    return {
      title:
        verb === 'Revoke'
          ? `The server revoked ${countedText(revoked, 'credential')}.`
          : `The server reapplied ${countedText(revoked, 'lost write')}.`,
      failures,
    };
  };
  return (
    <Card title="Lost revocations and restrictions">
      {loading && <Loading what="Looking for revived credentials" />}
      <ErrorNotice error={error} title="The credentials cannot be read" />
      {notices}
      {data?.complete === true && credentials.length === 0 && (
        <p>No revocation or restriction is missing on this cluster.</p>
      )}
      {credentials.length > 0 && (
        <>
          <p>
            These credentials are valid again, or these restrictions no longer apply, because a failover or a
            restore undid the write.
          </p>
          <PickTable
            label="Revived credentials"
            columns={['Name', 'Kind', 'Path', 'Written']}
            rows={credentials.map(rowOf)}
            picked={picked}
            onPick={setPicked}
          />
          <div className="form-actions">
            <ActionButton
              label={
                picked.size > 0
                  ? `${verb} selected`
                  : unchanged.length < credentials.length
                    ? `${verb} unchanged`
                    : `${verb} all`
              }
              danger
              why={
                whyNot(request, 'update', 'sudo') ??
                (ids.length === 0 ? 'Select credentials first.' : undefined)
              }
              title={`Apply ${countedText(ids.length, 'revocation or restriction', 'revocations and restrictions')} again?`}
              confirm={verb}
              act={() => settle(revoke)}
            >
              <p>They take effect immediately. Revoking a token also revokes its child tokens and leases.</p>
            </ActionButton>
          </div>
        </>
      )}
    </Card>
  );
}

function rowOf({ id, kind, name, path, revoked_time, changed_since, reason }: Credential): PickRow {
  const cells = (
    <>
      <td>
        {kind}
        {(changed_since || reason !== '') && (
          <p className="help">
            {reason || 'Changed here since the failover. Select it if it should still be revoked.'}
          </p>
        )}
      </td>
      <td>
        <code>{path}</code>
      </td>
      <td className="moment">{revoked_time === null ? '–' : utcText(revoked_time)}</td>
    </>
  );
  return { key: id, label: name || path, cells };
}
