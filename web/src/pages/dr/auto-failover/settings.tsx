/** The settings of automatic failover. Only the server knows which of them are safe together. */
import type { AutoFailoverStatus } from '@holdfast/api/auto-failover';
import { sysReplicationDrAutoFailover as endpoint } from '@holdfast/api/endpoints/sys-replication-auto-failover';
import type { Json } from '../../../api/call.ts';
import { useDenial } from '../../../api/use-denial-reason.ts';
import { useCluster } from '../../../cluster/use-cluster.ts';
import { refresh } from '../../../cluster/watch.ts';
import { RadioCards, SelectField } from '../../../components/field.tsx';
import type { Row } from '../../../components/page.tsx';
import { durationText } from '../../../components/time.ts';
import { CheckedForm } from '../../../forms/checked-form.tsx';
import { shownDuration } from '../../../forms/model.ts';
import { type Editing, SummaryCard } from '../../../forms/summary-card.tsx';
import { useEndpointForm } from '../../../forms/use-endpoint-form.ts';

const PATH = `sys/${endpoint.path}`;

const LABELS = {
  mode: 'Mode',
  secondary: 'Secondary',
  delay: 'Delay',
  max_loss: 'Maximum loss (RPO)',
  ttl: 'Write lease TTL',
  cooldown: 'Cooldown',
  stop_reads: 'Stop reads',
  lossless_renewals: 'Lossless renewals',
};

const DURATIONS = ['delay', 'max_loss', 'ttl', 'cooldown'] as const;

const MODES = [
  { value: 'off', label: 'Off', text: 'Only an operator fails over.' },
  { value: 'observe', label: 'Observe', text: 'Records when it would have failed over.' },
  { value: 'on', label: 'On', text: 'The secondary promotes itself, without key shares.' },
];

export function SettingsCard({ status }: { readonly status: AutoFailoverStatus }) {
  const { screen } = useCluster();
  const whyNot = useDenial(screen === 'app' ? PATH : undefined, 'update', 'sudo');
  const { mode, secondary, stop_reads, lossless_renewals = true } = status;
  const durations = Object.fromEntries(
    DURATIONS.map((name) => [name, status[name] === 0 ? '0' : shownDuration(status[name])]),
  );
  return (
    <SummaryCard
      endpoint={endpoint}
      data={{ mode, secondary, stop_reads, lossless_renewals, ...durations }}
      fields={[]}
      facts={rowsOf(status)}
      why={screen === 'app' ? whyNot : 'Log in on the primary to change the settings.'}
      onSaved={() => void refresh()}
    >
      {(editing, initial) => <SettingsForm editing={editing} initial={initial} />}
    </SummaryCard>
  );
}

/** Builds the rows of the read-only view. The generic view would hide 0 and false as unset, but here they are meaningful. */
function rowsOf(status: AutoFailoverStatus): readonly Row[] {
  return [
    { term: LABELS.mode, value: MODES.find(({ value }) => value === status.mode)?.label },
    { term: LABELS.secondary, value: status.secondary || 'Not chosen' },
    ...DURATIONS.map((name) => ({ term: LABELS[name], value: durationText(status[name]) })),
    { term: LABELS.stop_reads, value: status.stop_reads ? 'Yes' : 'No' },
    { term: LABELS.lossless_renewals, value: status.lossless_renewals === false ? 'No' : 'Yes' },
  ];
}

function SettingsForm({ editing, initial }: { readonly editing: Editing; readonly initial: Json }) {
  const known = useCluster().dr?.known_secondaries ?? [];
  const form = useEndpointForm({
    endpoint,
    operation: 'update',
    fields: Object.keys(LABELS),
    initial,
    required: DURATIONS,
    // Writing the mode ends a cooldown, so only what was changed is sent.
    shape: (values) =>
      Object.fromEntries(Object.entries(values).filter(([name, value]) => value !== initial[name])),
  });
  const bound = (name: 'mode' | 'secondary') => ({
    label: LABELS[name],
    value: String(form.typed[name]),
    onChange: (value: string) => form.type(name, value),
  });
  const unchosen = known.length === 1 ? `The only one (${known[0]})` : 'Not chosen';
  return (
    <CheckedForm
      {...editing}
      form={form}
      labels={LABELS}
      required={DURATIONS}
      elsewhere={['mode', 'secondary']}
      more={['ttl', 'cooldown', 'stop_reads', 'lossless_renewals']}
    >
      <RadioCards {...bound('mode')} options={MODES} />
      <SelectField
        {...bound('secondary')}
        options={[...new Set([String(initial['secondary']), ...known])].map((id) => ({
          value: id,
          label: id || unchosen,
        }))}
        error={form.errors['secondary']}
        help="The DR secondary that takes over."
      />
    </CheckedForm>
  );
}
