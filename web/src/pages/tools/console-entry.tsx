/** One command of the console with its result. */
import './tools.css';
import { useState } from 'react';
import { Button } from '../../components/button.tsx';
import { CopyButton, useShownOnce } from '../../components/copy.tsx';
import { ErrorNotice, Warnings } from '../../components/page.tsx';
import type { Field, Output } from './output.ts';
import type { Outcome } from './run.ts';

export type Entry = { readonly line: string; readonly masked: string } & (
  | { readonly kind: 'help' }
  | { readonly kind: 'failed'; readonly error: unknown }
  | ({ readonly kind: 'done'; readonly isSecret: boolean; readonly isShownOnce: boolean } & Outcome)
);

const MASK = '••••••••';

/** More names than this make the page slow. Copy gives all of them. */
const KEYS_SHOWN_MAX = 1_000;

const HELP: readonly Field[] = [
  ['read PATH [KEY=VALUE…]', 'Read data. Pairs become query parameters.'],
  ['list PATH', 'List the keys under a path.'],
  ['write PATH KEY=VALUE…', 'Write data. A repeated key becomes a list; -f writes without data.'],
  ['delete PATH', 'Delete data.'],
  ['kv get PATH', 'Read a KV secret of either version. Takes -mount and -version.'],
  ['kv list PATH', 'List a KV folder. Takes -mount.'],
  ['kv metadata get PATH', 'Read the versions and metadata of a secret.'],
  ['-field=NAME', 'Print one field. Flags come before the path.'],
  ['-format=json', 'Print the response as JSON.'],
  ['-wrap-ttl=30m', 'Return a wrapping token in place of the response.'],
  ['help, clear, ↑, ↓', 'Show this help, clear the output, recall a command.'],
];

export function ConsoleHelp() {
  return <Fields className="console-fields console-help" fields={HELP} />;
}

export function ConsoleEntry({
  entry,
  showsValues,
}: {
  readonly entry: Entry;
  readonly showsValues: boolean;
}) {
  const [isOpened, setOpened] = useState(false);
  const isShown = showsValues || isOpened;
  const output = entry.kind === 'done' && entry.output.kind !== 'success' ? entry.output : undefined;
  const isSecret = entry.kind === 'done' && entry.isSecret;
  const only = entry.kind === 'done' && entry.isShownOnce && output !== undefined ? plainText(output) : '';
  useShownOnce(only, only === '' ? undefined : 'the output');
  return (
    <div className="console-entry">
      <div className="console-line">
        <code>{isShown ? entry.line : entry.masked}</code>
        {output !== undefined && isSecret && !showsValues && (
          <Button kind="quiet" onClick={() => setOpened(!isOpened)}>
            {isOpened ? 'Hide values' : 'Show values'}
          </Button>
        )}
        {output !== undefined && (
          <CopyButton kind="quiet" text={plainText(output)} label="Copy" copied="Copied!" secret={isSecret} />
        )}
      </div>
      {entry.kind === 'help' && <ConsoleHelp />}
      {entry.kind === 'failed' && <ErrorNotice error={entry.error} title="The command failed" />}
      {entry.kind === 'done' && (
        <>
          <Warnings lines={entry.warnings} />
          <Printed output={entry.output} isMasked={isSecret && !isShown} />
        </>
      )}
    </div>
  );
}

function Printed({ output, isMasked }: { readonly output: Output; readonly isMasked: boolean }) {
  switch (output.kind) {
    case 'success':
      return <pre className="console-success">{output.text}</pre>;
    case 'text':
      return <pre>{isMasked ? MASK : output.text}</pre>;
    case 'keys': {
      const more = output.keys.length - KEYS_SHOWN_MAX;
      const shown = output.keys.slice(0, KEYS_SHOWN_MAX).join('\n') || 'No entries.';
      return <pre>{more > 0 ? `${shown}\n… and ${more} more. Copy gives all of them.` : shown}</pre>;
    }
    case 'fields':
      return (
        <Fields
          className="console-fields"
          fields={isMasked ? output.fields.map(([name]) => [name, MASK]) : output.fields}
        />
      );
  }
}

function Fields({ className, fields }: { readonly className: string; readonly fields: readonly Field[] }) {
  return (
    <dl className={className}>
      {fields.map(([name, value]) => (
        <div key={name}>
          <dt>{name}</dt>
          <dd>{value}</dd>
        </div>
      ))}
    </dl>
  );
}

function plainText(output: Output): string {
  if (output.kind === 'keys') return output.keys.join('\n');
  return output.kind === 'fields' ? output.fields.map((field) => field.join('\t')).join('\n') : output.text;
}
