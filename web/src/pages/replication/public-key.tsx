/**
 * Generates a key pair on a secondary that cannot reach the primary's API. An activation token that is encrypted for the public
 * key needs no call to that API.
 */

import { useState } from 'react';
import { call } from '../../api/call.ts';
import { useWhyNot } from '../../cluster/use-cluster.ts';
import { Button } from '../../components/button.tsx';
import { CopyButton } from '../../components/copy.tsx';
import { TextArea } from '../../components/field.tsx';
import { ErrorNotice } from '../../components/page.tsx';
import { useSending } from '../../components/use-sending.ts';
import { type ReplicationType, TYPES } from './types.ts';

/** `operationToken` is given on a DR secondary. Elsewhere the session's token is sent. */
export function PublicKey({
  type,
  operationToken,
  why,
}: {
  readonly type: ReplicationType;
  readonly operationToken?: string;
  readonly why?: string | undefined;
}) {
  const whyNotDr = useWhyNot('generate-public-key');
  const whyNot = type === 'dr' ? whyNotDr : undefined;
  const endpoint = TYPES[type].generatePublicKey;
  const [key, setKey] = useState<string>();
  const { busy, failure, send } = useSending();
  const generate = async (): Promise<void> => {
    const answer = await (operationToken === undefined
      ? call(endpoint, 'update')
      : call(endpoint, 'update', { dr_operation_token: operationToken }, { token: null }));
    setKey(String(answer.data['secondary_public_key'] ?? ''));
  };
  return (
    <details className="more">
      <summary>The primary's API cannot be reached from here</summary>
      <div className="stack">
        <p>
          This cluster normally calls the API of the primary to use an activation token. If it cannot,
          generate a public key here. On the primary, enter the key under Secondaries, Add, More options. The
          new token then needs only the cluster address of the primary.
        </p>
        <div className="form-actions">
          <Button busy={busy} why={whyNot ?? why} onClick={() => void send(generate)}>
            {key === undefined ? 'Generate public key' : 'Generate another public key'}
          </Button>
        </div>
        <ErrorNotice error={failure} title="No key was generated" />
        {key !== undefined && (
          <>
            <TextArea
              label="Public key of this cluster"
              value={key}
              onChange={() => undefined}
              readOnly
              rows={3}
              help="It is not a secret. Tokens for an earlier key of this cluster no longer work."
            />
            <CopyButton text={key} label="Copy public key" copied="Public key copied!" />
          </>
        )}
      </div>
    </details>
  );
}
