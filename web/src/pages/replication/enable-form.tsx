/** "Enable Replication": of either type, as a primary or as the secondary of another cluster. The choice is in the URL. */
import { useState } from 'react';
import { useSearchParams } from 'wouter';
import type { ApiResponse } from '../../api/call.ts';
import { useCapabilities } from '../../api/use-capabilities.ts';
import { readActivationToken, tokenCarriesAddress, whyNoAddress } from '../../cluster/activation-token.ts';
import { useCluster, useThisCluster } from '../../cluster/use-cluster.ts';
import { awaitChange } from '../../cluster/watch.ts';
import { Button } from '../../components/button.tsx';
import { ConfirmDialog } from '../../components/dialog.tsx';
import { RadioCards, SelectField } from '../../components/field.tsx';
import { Card, Notice } from '../../components/page.tsx';
import { EndpointForm } from '../../forms/endpoint-form.tsx';
import { FormFields } from '../../forms/form-fields.tsx';
import { useEndpointForm } from '../../forms/use-endpoint-form.ts';
import { useGo } from '../../leaving/use-go.ts';
import { REPLICATION_TYPES } from '../../replication-pages.ts';
import { CheckConnection } from '../dr/diagnosis.tsx';
import { EnableWarmStandby } from '../source/enable.tsx';
import { ExpiredToken } from './expired-token.tsx';
import { PublicKey } from './public-key.tsx';
import { WhichCluster } from './role-button.tsx';
import { isEnabled, type ReplicationType, TYPES } from './types.ts';

type RoleProps = { readonly type: ReplicationType };

const MODES = ['primary', 'secondary'].map((value) => ({ value, label: value }));
const WARM_STANDBY = { value: 'warm-standby', label: 'warm standby of Vault or OpenBao' };

/** Returns the type of replication that the URL selects, if any. */
export function useChosenType(): ReplicationType | undefined {
  const [search] = useSearchParams();
  return REPLICATION_TYPES.find((type) => type === search.get('type'));
}

/** The form that enables replication. While `type` is undefined, it shows only the choice of a type. */
export function EnableForm({ type }: { readonly type: ReplicationType | undefined }) {
  const cluster = useCluster();
  const [search, setSearch] = useSearchParams();
  const modes = type === 'dr' ? [...MODES, WARM_STANDBY] : MODES;
  const mode = modes.find(({ value }) => value === search.get('mode'))?.value ?? 'primary';
  const choose = (name: string) => (value: string) =>
    setSearch({ ...Object.fromEntries(search), [name]: value }, { replace: true });
  return (
    <Card title="Enable Replication">
      <div className="stack">
        <RadioCards
          label="Type of Replication"
          value={type ?? ''}
          onChange={choose('type')}
          options={REPLICATION_TYPES.map((value) => ({
            value,
            ...TYPES[value].choice,
            ...(isEnabled(cluster[value]) && { why: 'Already enabled.' }),
          }))}
        />
        {type !== undefined && (
          <>
            <SelectField label="Cluster mode" value={mode} onChange={choose('mode')} options={modes} />
            {mode === 'primary' ? (
              <EnablePrimary key={type} type={type} next={`/replication/${type}`} />
            ) : mode === WARM_STANDBY.value ? (
              <EnableWarmStandby />
            ) : (
              <AsSecondary key={type} type={type} />
            )}
          </>
        )}
      </div>
    </Card>
  );
}

function useWhyNotEnable(type: ReplicationType, mode: 'primary' | 'secondary'): string | undefined {
  const path = `sys/replication/${type}/${mode}/enable`;
  const may = useCapabilities([path]);
  return may(path) ? undefined : `The token you are using is not authorized to enable ${mode} replication.`;
}

/** The form that makes this cluster a primary. It then navigates to `next`, if given. */
export function EnablePrimary({ type, next }: RoleProps & { readonly next?: string }) {
  const go = useGo();
  const done = (): void => {
    awaitChange(
      'The cluster is initializing replication. This may take some time.',
      (cluster) => cluster[type]?.mode === 'primary',
    );
    if (next !== undefined) go(next);
  };
  return (
    <EndpointForm
      endpoint={TYPES[type].enablePrimary}
      operation="update"
      submit="Enable replication"
      why={useWhyNotEnable(type, 'primary')}
      onDone={done}
    />
  );
}

function AsSecondary({ type }: RoleProps) {
  const why = useWhyNotEnable(type, 'secondary');
  const publicKeyPath = `sys/${TYPES[type].generatePublicKey.path}`;
  const may = useCapabilities([publicKeyPath]);
  const here = useThisCluster();
  const go = useGo();
  const [open, setOpen] = useState(false);
  const form = useEndpointForm({
    endpoint: TYPES[type].enableSecondary,
    operation: 'update',
    required: ['token'],
  });
  const token = String(form.typed['token'] ?? '');
  const primary = readActivationToken(token)?.address || 'the primary';
  const needsAddress = !tokenCarriesAddress(token);
  const address = String(form.typed['primary_api_addr'] ?? '').trim();
  const missing =
    token === '' ? 'Paste the activation token from the primary.' : whyNoAddress(token, address);
  const act = async (): Promise<void> => {
    const answer: ApiResponse = await form.send();
    awaitChange(
      answer.warnings[0] ?? 'The cluster is initializing replication. This may take some time.',
      TYPES[type].hasJoined,
      answer,
    );
    // The status page shows the progress of the initial sync.
    go(`/replication/${type}`);
  };
  return (
    <form
      className="stack"
      noValidate
      onSubmit={(event) => {
        event.preventDefault();
        if (why === undefined && missing === undefined) setOpen(true);
      }}
    >
      <Notice tone="danger" title="This will clear all data in this cluster!">
        <p>
          Its secrets, tokens, users, policies and unseal keys are replaced by those of the primary. The
          current data is kept until the new data is fetched and verified.
        </p>
      </Notice>
      <FormFields
        form={form}
        required={needsAddress ? ['token', 'primary_api_addr'] : ['token']}
        labels={{ token: 'Secondary activation token' }}
        help={{
          primary_api_addr: needsAddress
            ? 'Required, because the token contains no address.'
            : 'Only if the address in the token cannot be reached from here.',
          ca_file:
            "Path on this server of the CA certificate that signed the primary's certificate. The default is the system trust store.",
        }}
        more={['ca_path', 'client_cert_pem', 'client_key_pem']}
      />
      <ExpiredToken token={token} />
      {missing === undefined && <CheckConnection endpoint={TYPES[type].doctor} fields={form.typed} />}
      <PublicKey
        type={type}
        why={
          may(publicKeyPath)
            ? undefined
            : 'The token you are using is not authorized to generate a public key.'
        }
      />
      <div className="form-actions">
        <Button type="submit" kind="primary" why={why ?? missing} aria-haspopup="dialog">
          Enable replication
        </Button>
      </div>
      <ConfirmDialog
        open={open}
        onClose={() => setOpen(false)}
        title={`Replace all data of ${here.label}?`}
        confirm="Enable replication"
        danger
        typed={here.word}
        act={act}
      >
        <WhichCluster here={here} />
        <p>
          Everything in {here.label} is replaced by the data of {primary}: secrets, tokens, users, policies,
          audit devices and unseal keys. You are logged out.
          {type === 'performance' && ' Log in again with an auth method of the primary.'}
        </p>
      </ConfirmDialog>
    </form>
  );
}
