/**
 * Shows a new activation token once, with the steps and commands for using it on the other cluster. `callsBack` means that the
 * other cluster must call this one's API to unwrap the token.
 */
import { useState } from 'react';
import type { ApiResponse } from '../../api/call.ts';
import { readActivationToken } from '../../cluster/activation-token.ts';
import { Calls } from '../../components/calls.tsx';
import { SecretValue, useShownOnce } from '../../components/copy.tsx';
import { TextField } from '../../components/field.tsx';
import { Notice, Rows, Tag, Warnings } from '../../components/page.tsx';
import { durationText } from '../../components/time.ts';
import { useNow } from '../../components/use-now.ts';
import { focusCopy } from './focus-copy.ts';
import { type ReplicationType, TYPES } from './types.ts';

type Props = { readonly type: ReplicationType };

export function Activation({ type, answer }: Props & { readonly answer: ApiResponse }) {
  // A token that is encrypted for a public key is self-contained, so the response is not wrapped.
  const encrypted = answer.wrapInfo === undefined;
  const token = String(answer.wrapInfo?.['token'] ?? answer.data['token'] ?? '');
  const ttl = answer.wrapInfo?.['ttl'];
  const expires = readActivationToken(token)?.expires;
  const now = useNow();
  const isExpired = expires !== undefined && expires <= now;
  useShownOnce(token, isExpired ? undefined : 'the activation token');
  const expiry = isExpired ? (
    <Tag tone="danger">It has expired. Generate another one.</Tag>
  ) : (
    expires && `in ${durationText(Math.ceil((expires - now) / 1000))}`
  );
  return (
    <div className="stack" ref={focusCopy}>
      <Warnings lines={answer.warnings} />
      <Notice tone="warning" title="The token is shown only now.">
        {encrypted
          ? 'Only the cluster that generated the public key can use it, once.'
          : 'It lets one cluster join as a secondary, once. Treat it like a root token.'}
      </Notice>
      <SecretValue
        label="Activation token"
        value={token}
        copyLabel="Copy"
        copied="Activation token copied!"
      />
      {!encrypted && (
        <Rows
          rows={[
            { term: 'TTL', value: typeof ttl === 'number' ? durationText(ttl) : '' },
            { term: 'Expires', value: expiry },
          ]}
        />
      )}
      <h3>In the Web UI of the other cluster</h3>
      <ol className="numbered">
        <li>
          Log in, open <strong>Replication</strong> and select <strong>{TYPES[type].choice.label}</strong>.
        </li>
        <li>
          Set <strong>Cluster mode</strong> to <strong>secondary</strong>, and paste the token.
          {!encrypted && " If a private CA signed this cluster's certificate, also enter the CA file."}
        </li>
        <li>
          Select <strong>Enable replication</strong>. This replaces that cluster's data and unseal keys.
        </li>
      </ol>
      <h3>Or in a terminal</h3>
      <Command type={type} token={token} callsBack={!encrypted} />
    </div>
  );
}

function Command({
  type,
  token,
  callsBack,
}: Props & { readonly token: string; readonly callsBack: boolean }) {
  const [caFile, setCaFile] = useState('');
  const [address, setAddress] = useState('');
  const path = `sys/replication/${type}/secondary/enable`;
  // The commands use `VAULT_ADDR`, because this page does not know the address of the other cluster.
  const calls = (secret: string) => {
    const body = {
      token: secret,
      ca_file: caFile.trim() || undefined,
      primary_api_addr: address.trim() || undefined,
    };
    const input = `<<'END'\n${JSON.stringify(body, undefined, 2)}\nEND`;
    return {
      cli: `holdfast write ${path} - ${input}`,
      api: `curl -H "X-Vault-Token: $VAULT_TOKEN" --data-binary @- "$VAULT_ADDR/v1/${path}" ${input}`,
    };
  };
  return (
    <>
      <p>
        Set <code>VAULT_ADDR</code> and <code>VAULT_TOKEN</code> for the other cluster. The command replaces
        its data without asking.
      </p>
      {callsBack && (
        <div className="fields">
          <TextField
            label="CA file"
            optional
            value={caFile}
            onChange={setCaFile}
            help="A path on the other server. Needed if a private CA signed this cluster's certificate."
          />
          <TextField
            label="API address of this cluster"
            optional
            value={address}
            onChange={setAddress}
            placeholder={readActivationToken(token)?.address}
            help="Needed if the other cluster reaches this one at a different address."
          />
        </div>
      )}
      <Calls title="Command for the other cluster" calls={calls(token)} shown={calls('••••••••')} />
    </>
  );
}
