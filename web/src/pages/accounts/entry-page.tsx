/** One entry of an engine: what it is used for, its settings, and its deletion. */
import { type ReactNode, useState } from 'react';
import { type Answer, call } from '../../api/call.ts';
import { useWhyNotMay } from '../../api/use-may.ts';
import { useRead } from '../../api/use-read.ts';
import { DeleteAction } from '../../components/delete-action.tsx';
import { Card, ErrorNotice, Loading, Notice, PageHeader, Warnings } from '../../components/page.tsx';
import { folderOf } from '../../declared.ts';
import { useGo } from '../../leaving/use-go.ts';
import { useSettled } from '../../leaving/use-settled.ts';
import { usePlace } from '../../use-place.ts';
import { type Engine, type Entry, type EntryForm, type Kind, kindOf } from './engine.ts';

type Props<K extends Kind> = {
  readonly engine: Engine<K>;
  readonly Form: EntryForm<K>;
  /** The card above the settings. `saves` counts their changes. */
  readonly usage: (entry: Entry, kind: K, saves: number) => ReactNode;
};

export function EntryPage<K extends Kind>(props: Props<K>) {
  const { mount, tab, name } = usePlace();
  return (
    <Shown
      key={`${mount} ${tab} ${name}`}
      {...props}
      mount={mount}
      name={name}
      kind={kindOf(props.engine, tab)}
    />
  );
}

function Shown<K extends Kind>({
  engine,
  Form,
  usage,
  kind,
  ...entry
}: Props<K> & Entry & { readonly kind: K }) {
  const { mount, name } = entry;
  const go = useGo();
  const { answer, error, loading, again } = useRead(kind.item, { name }, { mount });
  const data = useSettled(answer)?.data;
  const [saves, setSaves] = useState<readonly Answer[]>([]);
  const request = `${mount}${folderOf(kind.list.path)}/${name}`;
  const whyNot = useWhyNotMay([request]);
  const back = engine.place(mount, kind.tab);
  return (
    <>
      <PageHeader
        title={name}
        crumbs={[
          { to: '/secrets', label: 'Secrets' },
          { to: back, label: mount },
        ]}
      >
        {kind.purpose}
      </PageHeader>
      {usage(entry, kind, saves.length)}
      <ErrorNotice error={error} title="The settings cannot be shown" />
      {loading && <Loading what={`Loading the ${kind.one}`} />}
      {data !== undefined && (
        <>
          <Card title="Settings">
            <Form
              key={`${saves.length} ${JSON.stringify(data)}`}
              {...{ mount, name, kind, data }}
              submit="Save"
              why={whyNot(request, 'update')}
              onDone={(saved) => {
                setSaves([saved, ...saves]);
                again();
              }}
            />
            {saves.length > 0 && <Notice tone="success" live title="Saved." />}
            <Warnings lines={saves[0]?.warnings ?? []} />
          </Card>
          <Card title={`Actions for this ${kind.one}`}>
            <div className="actions-list">
              <DeleteAction
                what={kind.one}
                name={name}
                text={kind.afterDeletion}
                why={whyNot(request, 'delete')}
                act={async () => {
                  await call(kind.item, 'delete', { name }, { mount });
                  go(back);
                }}
              >
                {kind.afterDeletion}
              </DeleteAction>
            </div>
          </Card>
        </>
      )}
    </>
  );
}
