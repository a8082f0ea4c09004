/** On every page after an automatic failover, until it is dismissed in this browser or a later promotion follows. */
import { useState } from 'react';
import { useLocation } from 'wouter';
import { useCluster } from '../cluster/use-cluster.ts';
import { Button } from '../components/button.tsx';
import { ManualLink } from '../components/manual-link.tsx';
import { Notice } from '../components/page.tsx';
import { utcText } from '../components/time.ts';
import { ReportLink } from '../pages/dr/auto-failover/report-link.tsx';

const DISMISSED = 'holdfast.seen-failover';

export default function AutoFailoverBanner() {
  const { dr } = useCluster();
  const [path] = useLocation();
  const [dismissed, setDismissed] = useState(() => localStorage.getItem(DISMISSED));
  const last = dr?.auto_failover?.last_failover;
  const failover = `${dr?.cluster_id} ${last?.epoch}`;
  if (!last || last.epoch < (dr?.epoch?.counter ?? 0) || dismissed === failover || path === '/dr/reports')
    return null;
  const dismiss = (): void => {
    localStorage.setItem(DISMISSED, failover);
    setDismissed(failover);
  };
  return (
    <Notice tone="warning" title={`${last.to} took over from ${last.from} automatically.`}>
      <p>
        The failover was at {utcText(last.time)}. Nothing fails back by itself. <ReportLink last={last} />
      </p>
      <ManualLink runbook="after-an-automatic-failover" />
      <Button onClick={dismiss}>Hide this notice</Button>
    </Notice>
  );
}
