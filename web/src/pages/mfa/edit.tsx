/**
 * The frame of the page of an existing MFA method or login enforcement. It loads the item, renders the caller's cards, and adds
 * the delete action.
 */

import type { Endpoint } from '@holdfast/api';
import type { ReactNode } from 'react';
import { call, type Json } from '../../api/call.ts';
import { endpointRequest } from '../../api/endpoint-request.ts';
import { useDenialReason } from '../../api/use-denial-reason.ts';
import { useRead } from '../../api/use-read.ts';
import { ActionsCard } from '../../components/action-row.tsx';
import { DeleteAction } from '../../components/delete-action.tsx';
import { ErrorNotice, Loading, PageHeader } from '../../components/page.tsx';

export const CRUMBS = [{ to: '/mfa', label: 'Login MFA' }] as const;

/** The stored item and callbacks for its settings card. */
export type Stored = {
  readonly data: Json;
  readonly why: string | undefined;
  readonly onSaved: () => void;
  readonly savedText: string;
};

export function Edit({
  what,
  endpoint,
  values,
  nameOf,
  deletion,
  children: cardsOf,
}: {
  readonly what: string;
  readonly endpoint: Endpoint;
  /** The path parameters. */
  readonly values: Readonly<Record<string, string>>;
  readonly nameOf: (data: Json) => string;
  /** Text that describes the consequences of a deletion. */
  readonly deletion: string;
  readonly children: (stored: Stored) => ReactNode;
}) {
  const { answer, error, loading, again } = useRead(endpoint, values);
  const data = answer?.data;
  const { path } = endpointRequest(endpoint, 'read', values);
  const whyNot = useDenialReason([path]);
  const name = data === undefined ? Object.values(values).join() : nameOf(data);
  return (
    <>
      <PageHeader title={name} crumbs={CRUMBS} />
      <ErrorNotice error={error} title={`This ${what} cannot be shown`} />
      {loading && <Loading what={`Loading the ${what}`} />}
      {data !== undefined && (
        <>
          {cardsOf({
            data,
            why: whyNot(path, 'update'),
            onSaved: again,
            savedText: 'Saved. It applies from the next login.',
          })}
          <ActionsCard title="Actions">
            <DeleteAction
              what={what}
              name={name}
              text={deletion}
              why={whyNot(path, 'delete')}
              act={() => call(endpoint, 'delete', values)}
              leavesTo="/mfa"
            />
          </ActionsCard>
        </>
      )}
    </>
  );
}
