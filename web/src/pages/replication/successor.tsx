/** What the pages of a fenced primary lead with: which cluster serves instead. */
import type { DrStatus } from '../../cluster/facts.ts';
import { atStart, servingLabel, shortLabel } from '../../cluster/names.ts';
import { useCluster, useThisCluster } from '../../cluster/use-cluster.ts';
import { Notice } from '../../components/page.tsx';
import { clockText } from '../../components/time.ts';
import { UiLink } from '../../components/ui-link.tsx';

/** Which cluster this one gave way to, in words for the middle of a sentence. */
export function successorWords({ fenced, serving }: DrStatus): {
  readonly primary: string;
  readonly there: string;
} {
  const primary = fenced?.isCopy === true ? 'the original' : 'the new primary';
  return { primary, there: shortLabel(serving, primary) };
}

export function Successor() {
  const { dr } = useCluster();
  const here = useThisCluster().label;
  if (dr?.role !== 'fenced') return null;
  const { serving } = dr;
  const there = atStart(servingLabel(serving, successorWords(dr).primary));
  const since = serving?.lastHeard === undefined ? '' : ` since ${clockText(serving.lastHeard)}`;
  return (
    <Notice
      tone="danger"
      runbook="the-old-primary-is-back"
      title={
        serving?.isSilent
          ? `${there} was promoted, and has not responded${since}. ${here} serves no clients.`
          : `${there} is serving clients now. ${here} does not serve clients.`
      }
    >
      {serving !== undefined && serving.apiAddress !== '' && (
        <p>
          Clients must use <UiLink address={serving.apiAddress} />
          {serving.since !== undefined && `, the primary since ${clockText(serving.since)}`}.
        </p>
      )}
      {(serving === undefined || serving.apiAddress === '') && (
        <p>
          Its address is unknown here
          {serving?.since !== undefined && `. It was promoted at ${clockText(serving.since)}`}.
        </p>
      )}
      {dr.fenced !== undefined && (
        <p>
          {here} learned of it at {clockText(dr.fenced.time)}. Reason: {dr.fenced.reason}
          {dr.fenced.epoch !== undefined && ` (epoch ${dr.fenced.epoch})`}.
        </p>
      )}
    </Notice>
  );
}
