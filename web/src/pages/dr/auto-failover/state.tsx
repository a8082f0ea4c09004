/** Whether the secondary would take over now, with the buttons that change that. */
import '../dr.css';
import type { AutoFailoverStatus } from '@holdfast/api/auto-failover';
import {
  sysReplicationDrAutoFailoverPause,
  sysReplicationDrAutoFailoverResume,
} from '@holdfast/api/endpoints/sys-replication-auto-failover';
import { call } from '../../../api/call.ts';
import { useDenial } from '../../../api/use-denial-reason.ts';
import { useCluster, useUnknownSince } from '../../../cluster/use-cluster.ts';
import { refresh } from '../../../cluster/watch.ts';
import { ButtonLink } from '../../../components/button.tsx';
import { ActionButton } from '../../../components/dialog.tsx';
import { Notice } from '../../../components/page.tsx';
import { autoFailoverLabel, sentence, takeoverText } from './words.ts';

type Props = { readonly status: AutoFailoverStatus };

export function StateBanner({ status }: Props) {
  const { screen } = useCluster();
  const since = useUnknownSince();
  const { text, tone } = autoFailoverLabel(status);
  const { mode, paused, rejoin } = status;
  const mayChange = screen === 'app' && mode !== 'off';
  return (
    <>
      <section className={`verdict ${tone}`} aria-label="State of automatic failover">
        <p>
          <strong>
            Automatic failover {since === undefined ? `is ${text}` : `was ${text} at ${since}`}.
          </strong>{' '}
          {explanation(status)}
        </p>
        <div className="form-actions">
          {mayChange && (paused || status.cooldown_until) && <Resume status={status} />}
          {mayChange && !paused && <Pause />}
          {screen === 'login' && <ButtonLink to="/login">Log in</ButtonLink>}
          {rejoin?.state === 'stopped' && (
            <ButtonLink to="/dr/follow" kind="primary">
              Rejoin the primary
            </ButtonLink>
          )}
        </div>
      </section>
      {rejoin !== null && (
        <Notice
          tone={rejoin.state === 'stopped' ? 'danger' : 'info'}
          title={
            rejoin.state === 'stopped'
              ? 'This cluster cannot rejoin by itself.'
              : 'This cluster is rejoining as a DR secondary.'
          }
        >
          {sentence(rejoin.reason)}
        </Notice>
      )}
    </>
  );
}

function explanation(status: AutoFailoverStatus): string {
  if (status.armed) return takeoverText(status);
  return status.mode === 'off' || status.paused
    ? 'If the primary is lost, an operator has to fail over.'
    : sentence(status.reason);
}

function useAction(
  endpoint: typeof sysReplicationDrAutoFailoverPause | typeof sysReplicationDrAutoFailoverResume,
) {
  return {
    why: useDenial(`sys/${endpoint.path}`, 'update', 'sudo'),
    act: async () => {
      await call(endpoint, 'update');
      await refresh();
    },
  };
}

function Pause() {
  return (
    <ActionButton
      {...useAction(sysReplicationDrAutoFailoverPause)}
      label="Pause"
      title="Pause automatic failover?"
      confirm="Pause"
    >
      <p>Until you resume it, a lost primary needs a manual failover. The settings are kept.</p>
    </ActionButton>
  );
}

function Resume({ status }: Props) {
  const label = status.paused ? 'Resume' : 'End the cooldown';
  return (
    <ActionButton
      {...useAction(sysReplicationDrAutoFailoverResume)}
      kind={status.paused ? 'primary' : 'secondary'}
      label={label}
      title="Resume automatic failover?"
      confirm={label}
    >
      <p>
        {status.mode === 'on'
          ? `It is armed once the secondary is ready. ${takeoverText(status)}`
          : 'It records again what it would have done.'}
      </p>
    </ActionButton>
  );
}
