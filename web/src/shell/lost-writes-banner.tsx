/** On every page of a primary that lacks acknowledged writes, until they are settled. */

import { useEffect, useState } from 'react';
import { Link, useLocation } from 'wouter';
import { isSettled, settlingStore } from '../cluster/settling.ts';
import { useCluster } from '../cluster/use-cluster.ts';
import { Button } from '../components/button.tsx';
import { ManualLink } from '../components/manual-link.tsx';
import { Notice } from '../components/page.tsx';
import { lostWritesAreas } from '../replication-pages.ts';
import { useStore } from '../session/use-store.ts';
import { useOffered } from './use-offered.ts';

const PAGE = '/replication/dr/recovery';
const ACCEPTED = 'holdfast.accepted-loss';

export default function LostWritesBanner() {
  const { dr } = useCluster();
  const [path] = useLocation();
  const lost = dr?.lostWrites;
  const loss = `${dr?.setId} ${dr?.epoch} ${lost?.state} ${lost?.records}`;
  const round = useStore(settlingStore);
  const [settled, setSettled] = useState<string>();
  const [accepted, setAccepted] = useState(() => localStorage.getItem(ACCEPTED));
  const isStranded = lost?.state === 'stranded';
  const mayReview = useOffered()({ needs: lostWritesAreas('dr') });
  const isOnPage = path === PAGE;
  // biome-ignore lint/correctness/useExhaustiveDependencies: a repair, or a visit of the page, may have changed the answer
  useEffect(() => {
    if (!isStranded) return;
    const abort = new AbortController();
    isSettled(abort.signal).then(
      (is) => setSettled(is ? loss : undefined),
      () => undefined,
    );
    return () => abort.abort();
  }, [loss, isStranded, round, isOnPage]);
  if (lost === undefined || settled === loss || accepted === loss) return null;
  const accept = (): void => {
    localStorage.setItem(ACCEPTED, loss);
    setAccepted(loss);
  };
  return (
    <Notice
      tone="warning"
      title={isStranded ? 'Lost writes need review.' : 'Acknowledged writes may be lost.'}
    >
      <p>
        {lost.summary} {!isOnPage && mayReview && <Link href={PAGE}>Review the lost writes</Link>}
      </p>
      <ManualLink runbook="the-old-primary-is-back" />
      {isOnPage && <Button onClick={accept}>Accept the loss and hide this notice</Button>}
    </Notice>
  );
}
