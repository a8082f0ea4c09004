/** Components that copy text to the clipboard, show masked secrets and CLI commands, and download files. */
import { type ReactNode, useEffect, useState } from 'react';
import { useGuard } from '../leaving/use-guard.ts';
import { copiedStore, isCopied, noteCopied } from '../session/secrets.ts';
import { createStore, type Store } from '../session/store.ts';
import { useStore } from '../session/use-store.ts';
import { Button, type ButtonKind } from './button.tsx';
import { type ClipboardAccess, copyTo } from './clipboard.ts';
import { Segments } from './segments.tsx';

export function CopyButton({
  text,
  label,
  copied,
  secret = false,
  kind = 'secondary',
}: {
  readonly text: string;
  readonly label: ReactNode;
  /** The confirmation message, such as "OTP copied!". */
  readonly copied: string;
  readonly secret?: boolean;
  readonly kind?: ButtonKind;
}) {
  const [statusText, setStatusText] = useState('');
  useEffect(() => {
    if (statusText === '') return;
    const timer = setTimeout(() => setStatusText(''), 4_000);
    return () => clearTimeout(timer);
  }, [statusText]);
  const copy = async (): Promise<void> => {
    try {
      await copyTo(browserClipboard(), text, secret);
      setStatusText(copied);
    } catch {
      setStatusText('The browser does not allow copying here: select the text and copy it.');
    }
  };
  return (
    <span className="copy">
      <Button kind={kind} onClick={() => void copy()}>
        {label}
      </Button>
      <span role="status" className="copied">
        {statusText}
      </span>
    </span>
  );
}

/**
 * Asks for confirmation before the user leaves a secret that is shown once and was not copied yet, alone or in a command. `name`
 * includes its article, for the prompt; undefined means that there is nothing to lose.
 */
export function useShownOnce(secret: string, name: string | undefined): void {
  const copied = isCopied(useStore(copiedStore), secret);
  useGuard(
    name === undefined || copied
      ? undefined
      : { title: `Leave without ${name}?`, text: 'It has not been copied, and it will not be shown again.' },
  );
}

/** Selecting the secret and copying it with the keyboard counts as copying. */
function noteSelectionCopied(secret: string): void {
  if (document.getSelection()?.toString().includes(secret)) noteCopied(secret);
}

/** A secret, masked until it is asked for. */
export function SecretValue({
  value,
  label,
  copied = 'Copied!',
  copyLabel = 'Copy',
  startShown = false,
}: {
  readonly value: string;
  readonly label: string;
  readonly copied?: string;
  readonly copyLabel?: string;
  readonly startShown?: boolean;
}) {
  const [shown, setShown] = useState(startShown);
  return (
    <div className="secret-value">
      <span className="secret-label">{label}</span>
      {shown ? (
        <code className="secret-text" onCopy={() => noteSelectionCopied(value)}>
          {value}
        </code>
      ) : (
        <span className="secret-text masked">
          <span aria-hidden="true">••••••••••••••••</span>
          <span className="visually-hidden">hidden</span>
        </span>
      )}
      <span className="secret-actions">
        <Button
          kind="quiet"
          aria-label={`${shown ? 'Hide' : 'Show'} ${label}`}
          onClick={() => setShown(!shown)}
        >
          {shown ? 'Hide' : 'Show'}
        </Button>
        <CopyButton text={value} label={copyLabel} copied={copied} secret />
      </span>
    </div>
  );
}

type Program = 'holdfast' | 'vault';

/** The user's choice of CLI, shared by all pages. */
const programStore: Store<Program> = createStore<Program>('holdfast');

/**
 * A command for a terminal, with its secrets masked on the screen and whole on the clipboard. Commands that begin
 * with `holdfast` are also given for Vault's own command line, which takes the same arguments.
 */
export function CommandBox({
  label,
  command,
  shown = command,
  copyLabel = 'Copy CLI command',
  copied = 'CLI command copied!',
  secret = true,
  views,
}: {
  readonly secret?: boolean;
  /** Switches to other forms of the command. */
  readonly views?: ReactNode;
  readonly label: string;
  readonly command: string;
  readonly shown?: string;
  readonly copyLabel?: string;
  readonly copied?: string;
}) {
  const program = useStore(programStore);
  const isOurs = command.startsWith('holdfast ');
  const withProgram = (text: string): string => (isOurs ? text.replace(/^holdfast /gm, `${program} `) : text);
  return (
    <section className="command" aria-label={label}>
      <div className="command-head">
        <span className="secret-label">{label}</span>
        {isOurs && <Segments value={program} options={['holdfast', 'vault']} onChange={programStore.set} />}
        {views}
      </div>
      <pre>
        <code>{withProgram(shown)}</code>
      </pre>
      <CopyButton text={withProgram(command)} label={copyLabel} copied={copied} secret={secret} />
    </section>
  );
}

/** Downloads `text` as a file. */
export function downloadText(name: string, text: string): void {
  downloadFile(name, new Blob([text], { type: 'text/plain' }));
}

export function downloadFile(name: string, file: Blob): void {
  const url = URL.createObjectURL(file);
  const link = document.createElement('a');
  link.href = url;
  link.download = name;
  link.click();
  URL.revokeObjectURL(url);
}

const fallbackClipboard: ClipboardAccess = {
  async writeText(text) {
    const answer = (event: ClipboardEvent): void => {
      event.clipboardData?.setData('text/plain', text);
      event.preventDefault();
    };
    document.addEventListener('copy', answer, true);
    const isDone = document.execCommand('copy');
    document.removeEventListener('copy', answer, true);
    if (!isDone) throw new Error('The browser does not allow copying.');
  },
  async readText() {
    throw new Error('The browser does not allow reading the clipboard.');
  },
};

/**
 * Access to the browser's clipboard. The Clipboard API is available only on localhost or over TLS. Elsewhere a page can still issue
 * a copy command, and handle the resulting event itself.
 */
function browserClipboard(): ClipboardAccess {
  const board: ClipboardAccess | undefined = navigator.clipboard;
  return board ?? fallbackClipboard;
}
