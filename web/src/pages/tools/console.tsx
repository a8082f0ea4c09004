/** A console for any API path. Its transcript lives in this page only. */
import './tools.css';
import { type ClipboardEvent, type FormEvent, type KeyboardEvent, useEffect, useRef, useState } from 'react';
import { Button } from '../../components/button.tsx';
import { CheckboxField } from '../../components/field.tsx';
import { PageHeader } from '../../components/page.tsx';
import { useSending } from '../../components/use-sending.ts';
import { namespaceStore } from '../../session/namespace.ts';
import { currentToken, sessionStore } from '../../session/session.ts';
import { createStore } from '../../session/store.ts';
import { useNamespace } from '../../session/use-store.ts';
import { maskedFailure, maskedLine, parseCommand } from './command.ts';
import { ConsoleEntry, ConsoleHelp, type Entry } from './console-entry.tsx';
import { isUnrepeatable, mayHoldSecrets } from './output.ts';
import { run } from './run.ts';
import { quotesLineBreak } from './words.ts';

const ENTRIES_MAX = 50;

// The commands of the console. They may hold secrets, so they stay in memory and end with the session.

const LINES_MAX = 100;

/** The newest first. */
const historyStore = createStore<readonly string[]>([]);

function remember(line: string): void {
  const lines = historyStore.get();
  if (lines[0] !== line) historyStore.set([line, ...lines].slice(0, LINES_MAX));
}

let owner = currentToken();
sessionStore.subscribe(() => {
  if (owner !== currentToken()) historyStore.set([]);
  owner = currentToken();
});
// Clear the history when the namespace changes, because the same command would act on other data there.
namespaceStore.subscribe(() => historyStore.set([]));

export default function Console() {
  const namespace = useNamespace();
  const [entries, setEntries] = useState<readonly (Entry & { readonly id: number })[]>([]);
  const [showsValues, setShowsValues] = useState(false);
  const { busy, send } = useSending();
  const enter = (line: string): void =>
    void send(async () => {
      remember(line);
      const entry = await entryOf(line);
      setEntries((before) =>
        entry === undefined
          ? []
          : [...before, { ...entry, id: (before.at(-1)?.id ?? 0) + 1 }].slice(-ENTRIES_MAX),
      );
    });
  return (
    <>
      <PageHeader
        title="Console"
        actions={<CheckboxField label="Show all values" checked={showsValues} onChange={setShowsValues} />}
      >
        Reads, lists, writes and deletes in the CLI's syntax, with your token in{' '}
        {namespace === '' ? 'the root namespace' : `the namespace ${namespace}`}. As in a terminal, a write or
        delete asks for no confirmation.
      </PageHeader>
      <div className="console">
        {entries.length === 0 && <ConsoleHelp />}
        <div role="log" aria-label="Output">
          {entries.map((entry) => (
            <ConsoleEntry key={entry.id} entry={entry} showsValues={showsValues} />
          ))}
        </div>
        <Prompt busy={busy} enter={enter} />
      </div>
    </>
  );
}

/** Runs a line, and returns its transcript entry. Undefined for `clear`. */
async function entryOf(line: string): Promise<Entry | undefined> {
  let masked = maskedFailure(line);
  try {
    const command = parseCommand(line);
    if (command.kind === 'clear') return undefined;
    if (command.kind === 'help') return { kind: 'help', line, masked: 'help' };
    masked = maskedLine(line, command);
    const traits = { isSecret: mayHoldSecrets(command), isShownOnce: isUnrepeatable(command) };
    return { kind: 'done', line, masked, ...traits, ...(await run(command)) };
  } catch (error) {
    return { kind: 'failed', line, masked, error };
  }
}

function Prompt({ busy, enter }: { readonly busy: boolean; readonly enter: (line: string) => void }) {
  const [line, setLine] = useState('');
  /** The position in the command history, and the unsent line, which is restored when the user moves down past the newest command. */
  const recall = useRef({ at: -1, draft: '' });
  const [isRefused, setRefused] = useState(false);
  const form = useRef<HTMLFormElement>(null);
  useEffect(() => {
    if (!busy) form.current?.scrollIntoView({ block: 'nearest' });
  }, [busy]);
  const submit = (event: FormEvent): void => {
    event.preventDefault();
    if (busy || line.trim() === '') return;
    enter(line.trim());
    recall.current = { at: -1, draft: '' };
    setLine('');
  };
  const browse = (event: KeyboardEvent): void => {
    if (event.key !== 'ArrowUp' && event.key !== 'ArrowDown') return;
    event.preventDefault();
    const lines = historyStore.get();
    const at = recall.current.at + (event.key === 'ArrowUp' ? 1 : -1);
    if (at < -1 || at >= lines.length) return;
    recall.current = { at, draft: recall.current.at === -1 ? line : recall.current.draft };
    setLine(lines[at] ?? recall.current.draft);
  };
  const paste = (event: ClipboardEvent<HTMLInputElement>): void => {
    const before = line.slice(0, event.currentTarget.selectionStart ?? 0);
    if (!quotesLineBreak(before + event.clipboardData.getData('text/plain'))) return;
    event.preventDefault();
    setRefused(true);
  };
  return (
    <form className="console-prompt" ref={form} onSubmit={submit}>
      <span aria-hidden="true">&gt;</span>
      <input
        type="text"
        aria-label="Command"
        placeholder="read sys/health"
        // biome-ignore lint/a11y/noAutofocus: typing a command is all that this page is for
        autoFocus
        autoComplete="off"
        autoCapitalize="off"
        autoCorrect="off"
        spellCheck={false}
        value={line}
        onChange={(event) => setLine(event.target.value)}
        onKeyDown={browse}
        onPaste={paste}
        onInput={() => setRefused(false)}
      />
      <Button type="submit" kind="primary" busy={busy}>
        Run
      </Button>
      {isRefused && (
        <p className="field-error" role="alert">
          Nothing was pasted: the console cannot keep line breaks in a value. Use the secret editor or the
          CLI.
        </p>
      )}
    </form>
  );
}
