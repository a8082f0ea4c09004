import { manualPath, runbookPath } from '@holdfast/api/manual';
import type { ReactNode } from 'react';
import type { Topic } from '../api/explanation.ts';
import { otherClusters } from '../cluster/names.ts';
import { useCluster } from '../cluster/use-cluster.ts';

/**
 * A link to the manual or the runbook. It opens a new tab, because leaving this one would end an in-memory session. While this
 * server is unreachable, it points to the manual on another cluster.
 */
export function ManualLink({
  className,
  children,
  ...topic
}: Topic & { readonly className?: string; readonly children?: ReactNode }) {
  const { reachable, dr } = useCluster();
  const peer = reachable
    ? undefined
    : otherClusters(dr).find(({ apiAddress }) => /^https?:\/\//.test(apiAddress));
  const [path, label] =
    'runbook' in topic
      ? [runbookPath(topic.runbook), `Runbook: ${anchorLabel(topic.runbook)}`]
      : [manualPath(topic.page, topic.anchor), `Manual: ${anchorLabel(topic.page)}`];
  const origin = peer?.apiAddress.replace(/\/+$/, '') ?? '';
  return (
    <a className={className} href={origin + path} target="_blank" rel="noreferrer noopener">
      {children ?? label}
    </a>
  );
}

function anchorLabel(anchor: string): string {
  return anchor.replace(/-(?!call)/g, ' ').replace(' dr ', ' DR ');
}
