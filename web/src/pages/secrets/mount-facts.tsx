/** The read-only properties of an engine or auth method: its accessor, whether it is local, and its running plugin. */
import type { Row } from '../../components/page.tsx';
import type { Mount } from './mounts.ts';

export function mountFacts({ accessor, local, plugin }: Mount): readonly Row[] {
  return [
    { term: 'Accessor', value: <code>{accessor}</code> },
    { term: 'Local', value: local ? 'Yes' : 'No' },
    ...(plugin?.sha256
      ? [
          { term: 'Running version', value: plugin.version || 'Unversioned' },
          { term: 'SHA-256', value: <code>{plugin.sha256}</code> },
        ]
      : []),
  ];
}
