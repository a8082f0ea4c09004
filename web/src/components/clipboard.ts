/** Copies to the clipboard, which every program on this machine shares, and clears secrets from it later. */
import { noteCopied } from '../session/secrets.ts';

/** A copied secret is cleared from the clipboard after this time, if the browser allows it. */
const CLIPBOARD_MS = 60_000;

/** The part of the browser's Clipboard API that is used. */
export type ClipboardAccess = { readText(): Promise<string>; writeText(text: string): Promise<void> };

/** Counts the copies made here. Only the last one can still be on the clipboard. */
let copies = 0;

export async function copyTo(clipboard: ClipboardAccess, text: string, secret: boolean): Promise<void> {
  copies += 1;
  const copyNumber = copies;
  await clipboard.writeText(text);
  if (!secret) return;
  noteCopied(text);
  setTimeout(() => void clearIfUnchanged(clipboard, text, copyNumber), CLIPBOARD_MS);
}

/** Clears the clipboard if it still holds `text`, or cannot be read. It never clears a later copy, even of the same text. */
async function clearIfUnchanged(clipboard: ClipboardAccess, text: string, copyNumber: number): Promise<void> {
  if (copyNumber !== copies) return;
  const held = await clipboard.readText().catch(() => text);
  if (held === text && copyNumber === copies) await clipboard.writeText('').catch(() => undefined);
}
