/**
 * Buttons that change the role of this cluster. Their dialog shows which cluster this is, and the user must type its name to
 * confirm.
 */

import type { ReactNode } from 'react';
import type { ApiResponse } from '../../api/call.ts';
import type { ThisCluster } from '../../cluster/names.ts';
import { useThisCluster } from '../../cluster/use-cluster.ts';
import { awaitChange } from '../../cluster/watch.ts';
import { ActionButton } from '../../components/dialog.tsx';

type Props = Omit<Parameters<typeof ActionButton>[0], 'typed' | 'title' | 'danger'> & {
  /** Builds the dialog's title from the name of this cluster. */
  readonly title: (here: string) => string;
};

export function RoleButton({ title, children, ...rest }: Props) {
  const here = useThisCluster();
  return (
    <ActionButton kind="danger" {...rest} danger title={title(here.label)} typed={here.word}>
      <WhichCluster here={here} />
      {children}
    </ActionButton>
  );
}

/** Names the cluster, because one browser may have tabs for several. */
export function WhichCluster({ here }: { readonly here: ThisCluster }): ReactNode {
  return (
    <p className="which-cluster">
      <span>This cluster</span>
      <strong>{here.label}</strong>
      <code>{here.address}</code>
      {!here.isNamed && here.id !== '' && <span>No cluster name is configured. ID {here.id}</span>}
    </p>
  );
}

/** The consequences of a change of role. */
export function Lines({ lines }: { readonly lines: readonly string[] }): ReactNode {
  return (
    <ul>
      {lines.map((line) => (
        <li key={line}>{line}</li>
      ))}
    </ul>
  );
}

/** Shows a progress message on every page until DR replication is disabled. */
export function awaitDisabled(answer: ApiResponse): void {
  awaitChange('Replication is being disabled on this cluster.', ({ dr }) => dr?.mode === 'disabled', answer);
}
