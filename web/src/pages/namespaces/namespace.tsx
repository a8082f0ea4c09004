/** One child namespace: its metadata, its lock and its deletion. */
import { sysNamespace, sysNamespaceLock } from '@holdfast/api/endpoints/sys-namespaces';
import { useState } from 'react';
import { call } from '../../api/call.ts';
import { useDenialReason } from '../../api/use-denial-reason.ts';
import { useTypedRead } from '../../api/use-typed-read.ts';
import { warningsStore } from '../../cluster/watch.ts';
import { ActionRow } from '../../components/action-row.tsx';
import { ButtonLink } from '../../components/button.tsx';
import { confirmWord } from '../../components/confirm-word.ts';
import { SecretValue, useShownOnce } from '../../components/copy.tsx';
import { DeleteAction } from '../../components/delete-action.tsx';
import { ActionButton } from '../../components/dialog.tsx';
import { Form } from '../../components/form.tsx';
import { Card, ErrorNotice, Loading, Notice, PageHeader, Rows, Tag } from '../../components/page.tsx';
import { PairRows } from '../../components/pair-rows.tsx';
import { checkPairs, objectOfPairs, pairsOf, samePairs } from '../../components/pairs.ts';
import { useDraft } from '../../leaving/use-draft.ts';
import { inNamespace, noteNamespaceChange, parseNamespace } from '../../session/namespace.ts';
import { useRouteParams } from '../../use-route-params.ts';
import { CRUMBS, type ShownNamespace } from './shown.ts';
import { UnlockButton } from './unlock.tsx';

export default function Namespace() {
  const { name } = useRouteParams();
  const { data, error, loading, again } = useTypedRead<ShownNamespace>(sysNamespace, { path: name });
  return (
    <>
      <PageHeader
        title={name}
        crumbs={CRUMBS}
        tags={data?.locked && <Tag tone="warning">Locked</Tag>}
        actions={
          data?.locked === false ? (
            <ButtonLink to={inNamespace('/', parseNamespace(data.path))} kind="primary">
              Open namespace
            </ButtonLink>
          ) : undefined
        }
      />
      {loading && <Loading what="Loading the namespace" />}
      <ErrorNotice error={error} title="The namespace cannot be read" />
      {data && <Cards key={data.id} name={name} shown={data} again={again} />}
    </>
  );
}

function Cards({
  name,
  shown,
  again,
}: {
  readonly name: string;
  readonly shown: ShownNamespace;
  readonly again: () => void;
}) {
  const [key, setKey] = useState<string>();
  useShownOnce(key ?? '', key === undefined ? undefined : 'the unlock key');
  const own = `sys/namespaces/${name}`;
  const lock = `sys/namespaces/api-lock/lock/${name}`;
  const unlock = `sys/namespaces/api-lock/unlock/${name}`;
  const whyNot = useDenialReason([own, lock, unlock]);
  return (
    <>
      <Card title="Details">
        <Rows
          rows={[
            { term: 'Full path', value: shown.path },
            { term: 'ID', value: <code>{shown.id}</code> },
          ]}
        />
      </Card>
      <Card title="Custom metadata">
        <Metadata name={name} initial={shown.custom_metadata} why={whyNot(own, 'update')} />
      </Card>
      <Card title="Manage">
        {key !== undefined && (
          <>
            <Notice tone="warning" live title="Save the unlock key now.">
              <p>It is shown only once. Without it, only a root token can unlock the namespace.</p>
            </Notice>
            <SecretValue label="Unlock key" value={key} copyLabel="Copy key" />
          </>
        )}
        <div className="actions-list">
          {shown.locked ? (
            <ActionRow title="Unlock" text="The namespace serves requests again.">
              <UnlockButton
                path={name}
                name={name}
                why={whyNot(unlock, 'update')}
                onDone={() => {
                  setKey(undefined);
                  again();
                }}
              />
            </ActionRow>
          ) : (
            <ActionRow title="Lock" text="Refuses all requests to the namespace and its descendants.">
              <ActionButton
                label="Lock namespace"
                danger
                why={whyNot(lock, 'update')}
                title={`Lock ${name}?`}
                confirm="Lock"
                typed={confirmWord(name)}
                act={async () => {
                  setKey(String((await call(sysNamespaceLock, 'update', { path: name })).data['unlock_key']));
                  again();
                }}
              >
                <p>
                  Its users and applications get status 503 until it is unlocked. Their tokens and leases
                  still expire.
                </p>
              </ActionButton>
            </ActionRow>
          )}
          <DeleteAction
            what="namespace"
            name={name}
            text="Deletes all its data. Delete its child namespaces first."
            why={whyNot(own, 'delete')}
            act={async () => {
              warningsStore.set((await call(sysNamespace, 'delete', { path: name })).warnings);
              noteNamespaceChange();
            }}
            leavesTo="/namespaces"
          >
            All its secrets, policies and identities are deleted, and its tokens and leases are revoked. It
            can be recovered only from a backup.
          </DeleteAction>
        </div>
      </Card>
    </>
  );
}

function Metadata({
  name,
  initial,
  why,
}: {
  readonly name: string;
  readonly initial: ShownNamespace['custom_metadata'];
  readonly why: string | undefined;
}) {
  const pairs = useDraft('pairs', () => pairsOf(initial), samePairs);
  const [isSaved, setSaved] = useState(false);
  const errors = checkPairs(pairs.value);
  const save = async (): Promise<void> => {
    // Read first, which fails if the namespace was deleted meanwhile. The write alone would create it again.
    await call(sysNamespace, 'read', { path: name });
    await call(sysNamespace, 'update', { path: name, custom_metadata: objectOfPairs(pairs.value) });
    pairs.saved();
    setSaved(true);
  };
  return (
    <Form
      submit="Save custom metadata"
      secondary
      why={why ?? Object.values(errors)[0]}
      act={save}
      failed="It was not saved"
    >
      <PairRows label="Pairs" pairs={pairs.value} onChange={pairs.set} errors={errors} />
      {isSaved && !pairs.changed && <Notice tone="success" live title="The custom metadata was saved." />}
    </Form>
  );
}
