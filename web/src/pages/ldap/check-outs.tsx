/** The accounts of a library set: who has them, check-out and check-in. */
import {
  ldapCheckIn,
  ldapCheckOut,
  ldapLibraryStatus,
  ldapManageCheckIn,
} from '@holdfast/api/endpoints/ldap';
import { useEffect, useState } from 'react';
import { type ApiResponse, call } from '../../api/call.ts';
import { isDenied } from '../../api/denied.ts';
import { useDenialReason } from '../../api/use-denial-reason.ts';
import { useRead } from '../../api/use-read.ts';
import { Button } from '../../components/button.tsx';
import { ActionButton } from '../../components/dialog.tsx';
import { ItemTable } from '../../components/item-table.tsx';
import { Card, ErrorNotice, Tag, Warnings } from '../../components/page.tsx';
import { useSending } from '../../components/use-sending.ts';
import { confirmBeforeLeaving } from '../../leaving/guards.ts';
import { IssuedCredentials } from '../accounts/credentials.tsx';
import type { Entry } from '../accounts/engine.ts';

type Status = { readonly available: boolean; readonly borrower_entity_id?: string };

export function CheckOuts({ mount, name, saves }: Entry & { readonly saves: number }) {
  const { answer, error, again } = useRead(ldapLibraryStatus, { name }, { mount });
  useEffect(() => void (saves > 0 && again()), [saves, again]);
  const [loan, setLoan] = useState<ApiResponse>();
  const { busy, failure, send } = useSending();
  const [checkOut, own, forced] = [`${name}/check-out`, `${name}/check-in`, `manage/${name}/check-in`].map(
    (path) => `${mount}library/${path}`,
  ) as [string, string, string];
  const whyNot = useDenialReason([checkOut, own, forced]);
  const mayForce = whyNot(forced, 'update') === undefined;
  async function borrow() {
    setLoan(await call(ldapCheckOut, 'update', { name }, { mount }));
    again();
  }
  async function checkIn(account: string) {
    await call(
      mayForce ? ldapManageCheckIn : ldapCheckIn,
      'update',
      { name, service_account_names: [account] },
      { mount },
    );
    if (loan?.data['service_account_name'] === account) setLoan(undefined);
    again();
  }
  // The server answers with one such object for each account.
  const accounts = Object.entries(answer?.data ?? {}) as [string, Status][];
  return (
    <Card title="Accounts">
      {!isDenied(error) && <ErrorNotice error={error} title="The status cannot be shown" />}
      <ErrorNotice error={failure} title="No account was checked out" />
      <Warnings lines={answer?.warnings ?? []} />
      {loan !== undefined && <IssuedCredentials answer={loan} ending="checks this account in" />}
      <ItemTable label="Accounts" items={accounts}>
        {([account, { available, borrower_entity_id: entity }]) => ({
          key: account,
          Account: account,
          Status: available ? <Tag tone="success">Available</Tag> : <Tag tone="warning">Checked out</Tag>,
          'Borrowing entity': entity,
          'Check-in': !available && (
            <ActionButton
              label="Check in"
              why={mayForce ? undefined : whyNot(own, 'update')}
              title={`Check ${account} in?`}
              confirm="Check in"
              act={() => checkIn(account)}
            >
              <p>Its password is rotated, and the borrower can no longer use it.</p>
            </ActionButton>
          ),
        })}
      </ItemTable>
      <div className="form-actions">
        {loan === undefined ? (
          <Button
            kind="primary"
            why={busy ? 'A check-out is in progress.' : whyNot(checkOut, 'update')}
            onClick={() => void send(borrow)}
          >
            Check out an account
          </Button>
        ) : (
          <Button onClick={() => confirmBeforeLeaving(() => setLoan(undefined))}>Done</Button>
        )}
      </div>
    </Card>
  );
}
