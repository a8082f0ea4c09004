/** Whether a seal migration is pending, and its steps. The keys are entered on the page of the sealed node. */
import { sysSealStatus } from '@holdfast/api/endpoints/sys-seal';
import { useState } from 'react';
import { useRead } from '../../api/use-read.ts';
import type { Seal } from '../../cluster/facts.ts';
import { keyName } from '../../cluster/labels.ts';
import { CommandBox } from '../../components/copy.tsx';
import { SelectField } from '../../components/field.tsx';
import { ErrorNotice, Loading, Notice } from '../../components/page.tsx';
import { Step } from '../../components/step.tsx';
import { countedText } from '../../components/time.ts';
import { Snapshot } from '../raft/snapshot.tsx';
import { StepDown } from '../raft/step-down.tsx';
import { SealLayout } from './layout.tsx';

const EVERY_MS = 2_000;

// The change of the configuration file that a seal migration needs.

type SealType = { readonly label: string; readonly example: Readonly<Record<string, string>> };

const SHAMIR = 'shamir';

/** The settings are those of docs/seal-types.md. */
const SEAL_TYPES: Readonly<Record<string, SealType>> = {
  awskms: { label: 'AWS KMS', example: { region: 'eu-central-1', kms_key_id: 'alias/holdfast' } },
  gcpckms: {
    label: 'Google Cloud KMS',
    example: { project: 'my-project', region: 'global', key_ring: 'holdfast', crypto_key: 'unseal' },
  },
  azurekeyvault: { label: 'Azure Key Vault', example: { vault_name: 'my-vault', key_name: 'unseal' } },
  transit: {
    label: 'Transit engine of another cluster',
    example: {
      address: 'https://keys.example.com:8200',
      token: 'file:///etc/holdfast/transit-token',
      mount_path: 'transit/',
      key_name: 'unseal',
    },
  },
  pkcs11: {
    label: 'PKCS#11 HSM',
    example: {
      lib: '/usr/lib/hsm/libpkcs11.so',
      pin: 'file:///etc/holdfast/hsm.pin',
      token_label: 'holdfast',
      key_label: 'unseal',
    },
  },
  static: {
    label: 'Static key',
    example: { current_key_id: 'first', current_key: 'file:///etc/holdfast/seal.key' },
  },
  [SHAMIR]: { label: 'Shamir (unseal keys)', example: {} },
};

/** Returns the seal stanzas for a migration between two seal types. A Shamir seal has no stanza. */
function migrationStanzas(from: string, to: string): string {
  const example = Object.entries(SEAL_TYPES[to]?.example ?? {});
  const width = Math.max(...example.map(([name]) => name.length));
  const settings = example.map(([name, value]) => `${name.padEnd(width)} = "${value}"`);
  return [
    from !== SHAMIR && stanza(from, ['# Keep the current settings, and add:', 'disabled = "true"']),
    to !== SHAMIR && stanza(to, settings),
  ]
    .filter(Boolean)
    .join('\n\n');
}

function stanza(type: string, lines: readonly string[]): string {
  return [`seal "${type}" {`, ...lines.map((line) => `  ${line}`), '}'].join('\n');
}

export default function MigrationPage() {
  return <SealLayout>{(seal) => <Migration seal={seal} />}</SealLayout>;
}

function Migration({ seal }: { readonly seal: Seal }) {
  const { answer, error, loading } = useRead(sysSealStatus, {}, { everyMs: EVERY_MS });
  if (loading) return <Loading what="Loading the seal status" />;
  const isPending = answer?.data['migration'] === true;
  const type = seal.auto?.type ?? SHAMIR;
  return (
    <>
      <ErrorNotice error={error} title="The state of the migration is unknown" />
      {error === undefined &&
        (isPending ? (
          <Notice tone="warning" title={`A migration to the ${type} seal is in progress.`}>
            <p>This node has the approval of the key holders, and migrates the cluster when it is active.</p>
          </Notice>
        ) : (
          <Notice title="No migration is pending on this node.">
            <p>
              A migration moves the root key to another seal, and the key holders keep their shares. Each
              cluster of a replication set migrates on its own. Take a snapshot first.
            </p>
          </Notice>
        ))}
      <Step number={1} title="Change the configuration" state={isPending ? 'done' : 'current'}>
        {!isPending && <Configuration from={type} />}
      </Step>
      <Step number={2} title="Restart and enter the keys" state={isPending ? 'done' : 'current'}>
        <p>
          Restart the node. In a cluster, restart only the standby nodes, one at a time; with Raft, wait until
          autopilot is healthy in between. Each starts sealed, and its Web UI shows{' '}
          <strong>Migrate the seal</strong>: enter {countedText(seal.threshold, keyName(seal))} there. A
          single node migrates at once.
        </p>
        <CommandBox
          label="Or, for each key holder"
          command="holdfast operator unseal -migrate"
          secret={false}
        />
      </Step>
      <Step number={3} title="In a cluster: hand over to a restarted node">
        <p>
          Once every standby node is unsealed, make the active node step down. Its successor migrates. Restart
          the former active node at once, with only the new seal. Finally, remove any disabled stanza on every
          node.
        </p>
        <div className="form-actions">
          <StepDown />
        </div>
      </Step>
      <Snapshot />
    </>
  );
}

function Configuration({ from }: { readonly from: string }) {
  const options = Object.entries(SEAL_TYPES)
    .filter(([type]) => type !== SHAMIR || from !== SHAMIR)
    .map(([value, { label }]) => ({ value, label }));
  const [to, setTo] = useState(options.find(({ value }) => value !== from)?.value ?? SHAMIR);
  return (
    <>
      <SelectField
        label="New seal"
        value={to}
        onChange={setTo}
        options={options}
        help={
          to === SHAMIR
            ? 'The recovery keys become unseal keys, and each start needs them.'
            : `${from === SHAMIR ? 'The unseal keys become recovery keys.' : 'The recovery keys stay valid.'} Replace the example values, and give the server its credentials for the key service.`
        }
      />
      <CommandBox
        label="In the configuration file of each node"
        command={migrationStanzas(from, to)}
        copyLabel="Copy configuration"
        copied="Configuration copied!"
        secret={false}
      />
    </>
  );
}
