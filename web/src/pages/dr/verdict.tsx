/** The verdict of this cluster in one sentence, and the guided acts that fit it now. */
import './dr.css';
import { sysReplicationDrVerdict } from '@holdfast/api/endpoints/sys-replication-failover';
import type { Verb, Verdict } from '@holdfast/api/failover';
import type { ReactNode } from 'react';
import { useAnswer } from '../../api/use-answer.ts';
import { contactOf } from '../../cluster/contact.ts';
import { shortLabel } from '../../cluster/names.ts';
import { useCluster, useThisCluster } from '../../cluster/use-cluster.ts';
import { ButtonLink } from '../../components/button.tsx';
import { countedText } from '../../components/time.ts';
import { useNow } from '../../components/use-now.ts';
import { CHECK_STATE } from './findings.tsx';
import { fittingVerbs, verbWords } from './verbs.ts';

export function useVerdict() {
  return useAnswer<Verdict>(sysReplicationDrVerdict, {}, { token: null, everyMs: 2_000 });
}

export function VerdictBanner({
  verdict,
  children,
}: {
  readonly verdict: Verdict | undefined;
  readonly children?: ReactNode;
}) {
  const open = verdict?.checks.filter(({ state }) => state !== 'go').length ?? 0;
  const tone =
    verdict === undefined
      ? 'neutral'
      : verdict.can_take_over === true
        ? 'success'
        : CHECK_STATE[verdict.state].tone;
  const [first = 'Checking this cluster', ...rest] = verdict?.summary.split(/(?<=\.) /) ?? [];
  return (
    <section className={`verdict ${tone}`} aria-label="Verdict">
      <p>
        <strong>{first}</strong> {rest.join(' ')}{' '}
        {open > 0 && `${countedText(open, 'check needs', 'checks need')} attention.`}
      </p>
      <div className="form-actions">
        <VerbLinks />
        {children}
      </div>
    </section>
  );
}

export function VerbLinks({ without }: { readonly without?: Verb }) {
  const { dr } = useCluster();
  const here = useThisCluster().label;
  const now = useNow();
  if (dr === undefined) return null;
  return fittingVerbs(dr, contactOf(dr, now))
    .filter((verb) => verb !== without)
    .map((verb, at) => (
      <ButtonLink
        key={verb}
        to={`/dr/${verb}`}
        kind={at === 0 && verb !== 'switchover' ? 'primary' : 'secondary'}
      >
        {verbWords(verb, here, shortLabel(dr.serving, 'the primary')).title}
      </ButtonLink>
    ));
}
