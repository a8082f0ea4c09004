/** The seal of this cluster, the health of its key services, and the command that seals a node. */
import { sysSealBackendStatus } from '@holdfast/api/endpoints/sys-seal';
import { sysSealwrapRewrap } from '@holdfast/api/endpoints/sys-sealwrap';
import { useState } from 'react';
import { call, type Json } from '../../api/call.ts';
import { useRead } from '../../api/use-read.ts';
import { list, object, text } from '../../cluster/json-fields.ts';
import type { StatusLabel } from '../../cluster/labels.ts';
import { Form } from '../../components/form.tsx';
import { Card, ErrorNotice, Loading, Notice, Rows, Tag } from '../../components/page.tsx';
import { type Finding, Findings } from '../dr/findings.tsx';
import { SealLayout } from './layout.tsx';
import { SealNode } from './seal-node.tsx';

const HEALTHY: StatusLabel = { text: 'Healthy', tone: 'success' };

/** Each configured seal at its last check. */
function SealHealth() {
  const { answer, error, again } = useRead(sysSealBackendStatus, {}, { everyMs: 5_000 });
  const [isRewrapped, setRewrapped] = useState(false);
  const rewrap = async (): Promise<void> => {
    setRewrapped(false);
    await call(sysSealwrapRewrap, 'update').finally(again);
    setRewrapped(true);
  };
  return (
    <Card title="Key services">
      <ErrorNotice error={error} title="The health of the seals is unknown" />
      {error === undefined && answer === undefined && <Loading what="Loading the seals" />}
      {error === undefined && answer !== undefined && (
        <Form submit="Rewrap the root key" act={rewrap} failed="The root key was not rewrapped">
          {answer.data['error'] !== undefined && (
            <Notice tone="danger" title="The seal is misconfigured" runbook="a-seal-is-failing">
              <p>Correct the seal stanza before you restart this node, or it may stay sealed.</p>
              <p className="api-text">{text(answer.data['error'])}</p>
            </Notice>
          )}
          <Findings
            findings={list(answer.data['backends']).map((backend) => findingOf(object(backend) ?? {}))}
          />
          <p>
            {answer.data['fully_wrapped'] === true
              ? 'The root key is wrapped under the current key of every enabled seal.'
              : 'The root key is not yet wrapped under the current key of every enabled seal. Keep the previous keys.'}
          </p>
          {isRewrapped && <Notice tone="success" live title="The root key was rewrapped." />}
        </Form>
      )}
    </Card>
  );
}

function findingOf(backend: Json): Finding {
  const title = text(backend['name']);
  if (backend['disabled'] === true)
    return { title, state: { text: 'Disabled', tone: 'neutral' }, reason: 'It is kept for a migration.' };
  if (backend['healthy'] === true) return { title, state: HEALTHY, reason: 'It passed its last check.' };
  const reason = text(backend['error']);
  return reason === ''
    ? { title, state: { text: 'Unknown', tone: 'neutral' }, reason: 'It has not been checked yet.' }
    : {
        title,
        state: { text: 'Failing', tone: 'danger' },
        reason,
        remedy: 'Repair it before the next restart.',
      };
}

export default function SealPage() {
  return (
    <SealLayout>
      {(seal) => (
        <>
          <Card title="This node">
            <Rows
              rows={[
                { term: 'State', value: <Tag tone="success">Unsealed</Tag> },
                { term: 'Seal type', value: seal.auto?.type ?? 'shamir' },
                { term: seal.auto === undefined ? 'Unseal keys' : 'Recovery keys', value: seal.shares },
                { term: 'Threshold', value: seal.threshold },
                { term: 'Storage', value: seal.storage },
              ]}
            />
          </Card>
          {seal.auto !== undefined && <SealHealth />}
          <SealNode seal={seal} />
        </>
      )}
    </SealLayout>
  );
}
