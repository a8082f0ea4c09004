/** Exports a stranded set as a file, with its values. It asks for confirmation, because nothing else on these pages shows a value. */
import type { Endpoint } from '@holdfast/api';
import { useEffect, useRef, useState } from 'react';
import { type CallOptions, call } from '../../api/call.ts';
import { ActionRow } from '../../components/action-row.tsx';
import { downloadText } from '../../components/copy.tsx';
import { ActionButton } from '../../components/dialog.tsx';
import { Notice, Progress } from '../../components/page.tsx';
import { countedText } from '../../components/time.ts';
import { recordLines } from './export.ts';
import type { StrandedSet } from './stranded.ts';

/** Changes per request. */
const PAGE = 500;

export function ExportSet({
  set,
  endpoint,
  options,
  why,
}: {
  readonly set: StrandedSet;
  /** The endpoint that returns the WAL entries. */
  readonly endpoint: Endpoint;
  readonly options: CallOptions;
  readonly why: string | undefined;
}) {
  const [read, setRead] = useState(0);
  const [written, setWritten] = useState<number>();
  // Stops fetching secrets once the user has left the page.
  const reading = useRef(new AbortController());
  useEffect(() => {
    const controller = new AbortController();
    reading.current = controller;
    return () => controller.abort();
  }, []);
  const write = async (): Promise<void> => {
    const lines: string[] = [];
    let from: unknown = 0;
    const callOptions = { ...options, signal: reading.current.signal };
    setWritten(undefined);
    while (typeof from === 'number') {
      setRead(lines.length);
      const answer = await call(endpoint, 'read', { id: set.id, from, limit: PAGE }, callOptions);
      lines.push(...recordLines(answer.text));
      from = answer.data['next_index'];
    }
    downloadText(`stranded-${set.id}.jsonl`, lines.map((line) => `${line}\n`).join(''));
    setRead(0);
    setWritten(lines.length);
  };
  return (
    <>
      <ActionRow
        title="Export"
        text="Downloads every stranded write with its values, one line of JSON each. Use it to restore lost secrets."
      >
        <ActionButton
          label="Export values"
          why={why}
          title="Export the stranded set?"
          confirm="Download"
          act={write}
        >
          <p>The file contains secrets in plaintext. Delete it once the writes are back on the primary.</p>
          {read > 0 && <Progress label="Reading" done={read} total={Math.max(read, set.changes)} />}
        </ActionButton>
      </ActionRow>
      {written !== undefined && (
        <Notice
          tone="success"
          live
          title={`The file contains ${countedText(written, 'entry', 'entries')}.`}
        />
      )}
    </>
  );
}
