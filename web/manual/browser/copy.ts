/** A button on each code block that copies it. */
import { create } from './dom.ts';

const CONFIRMATION_MS = 2000;

export function addCopyButtons(): void {
  for (const block of document.querySelectorAll('.code pre')) {
    const button = create('button', 'Copy');
    button.ariaLive = 'polite';
    button.addEventListener('click', async () => {
      button.textContent = await copy(block);
      setTimeout(() => button.replaceChildren('Copy'), CONFIRMATION_MS);
    });
    block.after(button);
  }
}

async function copy(block: Element): Promise<string> {
  try {
    await navigator.clipboard.writeText(block.textContent ?? '');
    return 'Copied';
  } catch {
    // A page that is served without TLS has no clipboard.
    getSelection()?.selectAllChildren(block);
    return 'Selected: press Ctrl+C';
  }
}
