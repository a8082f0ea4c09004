/** Shows a request as a CLI command or an HTTP call, for applications and scripts. */
import { useState } from 'react';
import { useNamespace } from '../session/use-store.ts';
import type { CallText, Target } from './call-text.ts';
import { CommandBox } from './copy.tsx';
import { Segments } from './segments.tsx';

const CALL_FORMATS = ['CLI', 'cURL'] as const;

/** This server, in the current namespace. */
export function useTarget(): Target {
  return { origin: location.origin, namespace: useNamespace() };
}

export function Calls({
  title,
  calls,
  shown,
}: {
  readonly title: string;
  readonly calls: CallText;
  /** The commands to display, with their secrets masked. The copy button copies `calls`. */
  readonly shown?: CallText;
}) {
  const [format, setFormat] = useState<(typeof CALL_FORMATS)[number]>('CLI');
  const key = format === 'CLI' ? 'cli' : 'api';
  return (
    <CommandBox
      label={title}
      command={calls[key]}
      shown={(shown ?? calls)[key]}
      secret={shown !== undefined}
      views={<Segments value={format} options={CALL_FORMATS} onChange={setFormat} />}
      {...(format === 'cURL' && { copyLabel: 'Copy API call', copied: 'API call copied!' })}
    />
  );
}
