/**
 * The repair actions of every role: restart replication, reindex, and check the Merkle index. The restart keeps Vault's label,
 * "Recover".
 */
import type { Endpoint } from '@holdfast/api';
import { sysReplicationMerkleCheck, sysReplicationRecover } from '@holdfast/api/endpoints/sys-replication';
import { type ApiResponse, call } from '../../api/call.ts';
import { useCapabilities } from '../../api/use-capabilities.ts';
import { useWhyNot } from '../../cluster/use-cluster.ts';
import { refresh } from '../../cluster/watch.ts';
import { ActionRow, ActionsCard } from '../../components/action-row.tsx';
import { ActionButton } from '../../components/dialog.tsx';
import { type ReplicationType, TYPES } from './types.ts';

/** The texts of each repair action, keyed by its command name in the DR status. */
const REPAIRS = {
  recover: {
    title: 'Recover',
    label: 'Recover',
    text: 'Restarts replication, and brings back no data. Closes all replication connections and opens them again. Use it when one hangs.',
    question: 'Begin recovery?',
    effect:
      'Are you sure you want to initiate cluster recovery? This only restarts replication, and changes no data. Secondaries reconnect automatically.',
  },
  reindex: {
    title: 'Reindex',
    label: 'Reindex',
    text: 'Rebuilds the Merkle tree from the stored data. A cluster that serves requests keeps doing so.',
    question: 'Begin reindex?',
    effect:
      'Are you sure you want to initiate cluster reindex? It reads all stored data, which takes a while on a large cluster. Its progress shows under Details.',
  },
  'merkle-check': {
    title: 'Check',
    label: 'Check the index',
    text: 'Compares the Merkle tree with the stored data and lists the differences.',
    question: 'Check the index?',
    effect: 'It reads all stored data and changes none.',
  },
};

/** One repair action with its confirmation dialog. It is disabled if the cluster's DR role does not allow the command. */
export function Repair({
  type = 'dr',
  command,
  why,
  act,
}: {
  readonly type?: ReplicationType;
  readonly command: keyof typeof REPAIRS;
  readonly why: string | undefined;
  readonly act: () => Promise<void>;
}) {
  const { title, label, text, question, effect } = REPAIRS[command];
  const inDrRole = useWhyNot(command);
  const whyNot = (type === 'dr' ? inDrRole : undefined) ?? why;
  return (
    <ActionRow title={title} text={text}>
      <ActionButton label={label} why={whyNot} title={question} confirm={title} act={act}>
        <p>{effect}</p>
      </ActionButton>
    </ActionRow>
  );
}

/** Why the session's token may not write to one of `paths`. */
export function useMayNot(paths: readonly string[]): (path: string) => string | undefined {
  const may = useCapabilities(paths);
  return (path) => (may(path) ? undefined : `The token you are using is not allowed to write to ${path}.`);
}

/** The repair card for a cluster on which users can log in. */
export function RepairCard({
  type,
  onAnswer,
}: {
  readonly type: ReplicationType;
  readonly onAnswer: (answer: ApiResponse | undefined) => void;
}) {
  const { reindex } = TYPES[type];
  const endpoints = [sysReplicationRecover, reindex, sysReplicationMerkleCheck];
  const mayNot = useMayNot(endpoints.map(({ path }) => `sys/${path}`));
  const propsFor = (endpoint: Endpoint) => ({
    type,
    why: mayNot(`sys/${endpoint.path}`),
    act: async () => {
      onAnswer(undefined);
      onAnswer(await call(endpoint, 'update'));
      await refresh();
    },
  });
  return (
    <ActionsCard title="Repair">
      <Repair command="recover" {...propsFor(sysReplicationRecover)} />
      <Repair command="reindex" {...propsFor(reindex)} />
      {type === 'dr' && <Repair command="merkle-check" {...propsFor(sysReplicationMerkleCheck)} />}
    </ActionsCard>
  );
}
