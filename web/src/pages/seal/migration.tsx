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
import { migrationStanzas, SEAL_TYPES, SHAMIR } from './stanzas.ts';

const EVERY_MS = 2_000;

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
