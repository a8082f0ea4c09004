/** The settings and custom metadata of one secret. */
import { kvV2Metadata } from '@holdfast/api/endpoints/kv-v2';
import { useState } from 'react';
import { type ApiResponse, call } from '../../api/call.ts';
import { hasStatus, ServerError } from '../../api/server-error.ts';
import { useDenial } from '../../api/use-denial-reason.ts';
import { useRead } from '../../api/use-read.ts';
import { Form } from '../../components/form.tsx';
import { Card, ErrorNotice, Loading, Notice, Rows, Warnings } from '../../components/page.tsx';
import { PairRows } from '../../components/pair-rows.tsx';
import { checkPairs, objectOfPairs, type PairErrors, pairsOf, samePairs } from '../../components/pairs.ts';
import { utcText } from '../../components/time.ts';
import { EndpointCard } from '../../forms/summary-card.tsx';
import { useDraft } from '../../leaving/use-draft.ts';
import { useLatestWhenSaved } from '../../leaving/use-latest-when-saved.ts';
import { parseHistory } from './history.ts';
import type { SecretProps } from './secret-layout.tsx';
import { SecretLayout } from './secret-layout.tsx';

const SETTINGS: readonly string[] = ['max_versions', 'cas_required', 'delete_version_after'];

export default function Metadata() {
  return <SecretLayout>{(secret) => <Forms {...secret} />}</SecretLayout>;
}

function Forms({ mount, path }: SecretProps) {
  const why = useDenial(`${mount.path}metadata/${path}`, 'update');
  const { answer, error, loading, again } = useRead(kvV2Metadata, { path }, { mount: mount.path });
  const settled = useLatestWhenSaved(answer);
  const [saved, setSaved] = useState<ApiResponse>();
  if (loading) return <Loading what="Loading the metadata" />;
  // Metadata can be written before there is any version.
  const nothing = hasStatus(error, 404);
  if (answer === undefined && !nothing)
    return <ErrorNotice error={error} title="The metadata cannot be read" />;
  const data = settled?.data ?? {};
  const done = (result: ApiResponse): void => {
    setSaved(result);
    again();
  };
  return (
    <>
      {saved !== undefined && <Notice tone="success" live title="Saved" />}
      <Warnings lines={saved?.warnings ?? []} />
      <Card title="Custom metadata">
        {why !== undefined ? (
          <CustomRows custom={parseHistory(data).custom} />
        ) : (
          <Custom
            key={JSON.stringify(data['custom_metadata'])}
            initial={parseHistory(data).custom}
            save={async (custom_metadata) =>
              done(
                await senderFor(data)(
                  kvV2Metadata,
                  'update',
                  { path, custom_metadata },
                  { mount: mount.path },
                ),
              )
            }
          />
        )}
      </Card>
      <EndpointCard
        endpoint={kvV2Metadata}
        data={answer?.data ?? {}}
        fields={SETTINGS}
        why={why}
        onSaved={again}
        mount={mount.path}
        form={(stored) => ({ values: { path }, sender: senderFor(stored) })}
      />
      {answer !== undefined && (
        <Card title="Times">
          <Rows
            rows={[
              { term: 'Created', value: utcText(String(answer.data['created_time'] ?? '')) },
              { term: 'Last change', value: utcText(String(answer.data['updated_time'] ?? '')) },
              { term: 'Current version', value: String(answer.data['current_version'] ?? '') },
            ]}
          />
        </Card>
      )}
    </>
  );
}

/** Adds `metadata_cas` only when the server asks for it: a policy may forbid the field, or hide the mount's settings. */
function senderFor(shown: ApiResponse['data']): typeof call {
  return (endpoint, operation, values, options) =>
    call(endpoint, operation, values, options).catch((error: unknown) => {
      if (!(error instanceof ServerError && error.message.includes('check-and-set parameter required')))
        throw error;
      return call(
        endpoint,
        operation,
        { ...values, metadata_cas: shown['current_metadata_version'] ?? 0 },
        options,
      );
    });
}

function CustomRows({ custom }: { readonly custom: Readonly<Record<string, string>> }) {
  const rows = Object.entries(custom).map(([term, value]) => ({ term, value }));
  return rows.length === 0 ? <p className="muted">This secret has none.</p> : <Rows rows={rows} />;
}

function Custom({
  initial,
  save,
}: {
  readonly initial: Readonly<Record<string, string>>;
  readonly save: (fields: Readonly<Record<string, string>>) => Promise<void>;
}) {
  const typed = useDraft('pairs', () => pairsOf(initial), samePairs);
  const [errors, setErrors] = useState<PairErrors>({});
  const send = async (): Promise<void> => {
    const wrong = checkPairs(typed.value);
    setErrors(wrong);
    if (Object.keys(wrong).length > 0) return;
    await save(objectOfPairs(typed.value));
    typed.saved();
  };
  return (
    <Form secondary submit="Save custom metadata" act={send} failed="It was not saved">
      <p className="help">
        Describes the secret. Custom metadata is not secret: anyone who can list it can see it.
      </p>
      <PairRows label="Pairs" pairs={typed.value} onChange={typed.set} errors={errors} />
    </Form>
  );
}
