/**
 * Access to the browser's clipboard. The Clipboard API is available only on localhost or over TLS. Elsewhere a page can still
 * issue a copy command, and handle the resulting event itself.
 */
import type { ClipboardAccess } from './clipboard.ts';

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

export function browserClipboard(): ClipboardAccess {
  const board: ClipboardAccess | undefined = navigator.clipboard;
  return board ?? fallbackClipboard;
}
