/**
 * The page of one entry, such as a role or a connection, of a database, LDAP or AWS engine. It shows a card for using the entry,
 * its settings, and the action that deletes it.
 */

import { type ReactNode, useState } from 'react';
import { call, type Json } from '../../api/call.ts';
import { isDenied } from '../../api/denied.ts';
import { useDenialReason } from '../../api/use-denial-reason.ts';
import { useRead } from '../../api/use-read.ts';
import { ActionsCard } from '../../components/action-row.tsx';
import { DeleteAction } from '../../components/delete-action.tsx';
import { ErrorNotice, Loading, PageHeader } from '../../components/page.tsx';
import { folderOf } from '../../declared.ts';
import { SummaryCard } from '../../forms/summary-card.tsx';
import type { SummaryProps } from '../../forms/summary-rows.tsx';
import { useRouteParams } from '../../use-route-params.ts';
import { mountCrumbs } from '../secrets/crumbs.ts';
import { type Engine, type Entry, type EntryForm, type Kind, kindOf } from './engine.ts';

type Props<K extends Kind> = {
  readonly engine: Engine<K>;
  readonly Form: EntryForm<K>;
  /** Overrides the fields, labels or values in the read-only view of the settings. */
  readonly summary?: (kind: K, data: Json) => Partial<SummaryProps>;
  /** Renders the card above the settings. `saves` counts how often the settings were saved. */
  readonly usage: (entry: Entry, kind: K, saves: number) => ReactNode;
};

export function EntryPage<K extends Kind>(props: Props<K>) {
  const { mount, tab, name } = useRouteParams();
  return (
    <EntryDetails
      key={`${mount} ${tab} ${name}`}
      {...props}
      mount={mount}
      name={name}
      kind={kindOf(props.engine, tab)}
    />
  );
}

function EntryDetails<K extends Kind>({
  engine,
  Form,
  usage,
  summary,
  kind,
  ...entry
}: Props<K> & Entry & { readonly kind: K }) {
  const { mount, name } = entry;
  const { answer, error, loading, again } = useRead(kind.item, { name }, { mount });
  const data = answer?.data;
  const [saves, setSaves] = useState(0);
  const request = `${mount}${folderOf(kind.list.path)}/${name}`;
  const whyNot = useDenialReason([request]);
  const { data: shown, ...words } = (data && summary?.(kind, data)) ?? {};
  const back = engine.route(mount, kind.tab);
  return (
    <>
      <PageHeader title={name} crumbs={mountCrumbs(mount, back)}>
        {kind.purpose}
      </PageHeader>
      {usage(entry, kind, saves)}
      {!isDenied(error) && <ErrorNotice error={error} title="The settings cannot be shown" />}
      {loading && <Loading what={`Loading the ${kind.one}`} />}
      {data !== undefined && (
        <>
          <SummaryCard
            endpoint={kind.item}
            {...words}
            {...{ mount, data, shown }}
            why={whyNot(request, 'update')}
            onSaved={() => {
              setSaves((count) => count + 1);
              again();
            }}
          >
            {(editing, stored) => <Form {...editing} {...{ mount, name, kind }} data={stored} />}
          </SummaryCard>
          <ActionsCard title={`Actions for this ${kind.one}`}>
            <DeleteAction
              what={kind.one}
              name={name}
              text={kind.afterDeletion}
              why={whyNot(request, 'delete')}
              act={() => call(kind.item, 'delete', { name }, { mount })}
              leavesTo={back}
            />
          </ActionsCard>
        </>
      )}
    </>
  );
}
