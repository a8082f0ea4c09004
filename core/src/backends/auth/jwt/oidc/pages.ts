/** The HTML pages for a browser that posts an issuer's response here. */
import { type Bytes, utf8 } from '../../../../base/bytes.ts';

/**
 * Returns a page that signals the window that started the login to finish it, with the message that Vault's web UIs wait for. A
 * window that has lost its opener sends it on a channel.
 */
export function postedPage(message: {
  readonly path: string;
  readonly code: string;
  readonly state: string;
}): Bytes {
  const messageJson = scriptText({ source: 'oidc-callback', ...message });
  const script = `<script>window.opener?.postMessage(${messageJson}, window.origin); new BroadcastChannel('oidc-callback').postMessage(${messageJson});</script>`;
  return page('Completing the login', 'You may close this window when the other one is logged in.', script);
}

export function errorPage(summary: string, detail: string): Bytes {
  return page(summary, detail, '');
}

function page(title: string, detail: string, script: string): Bytes {
  const [head, body] = [title, detail].map(markupText);
  return utf8(
    `<!DOCTYPE html>\n<html lang="en"><head><meta charset="utf-8"><title>${head}</title></head>` +
      `<body><h1>${head}</h1><p>${body}</p>${script}</body></html>\n`,
  );
}

function markupText(text: string): string {
  return text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;');
}

/** Returns JSON that is safe inside a script element. */
function scriptText(value: unknown): string {
  return JSON.stringify(value)
    .replaceAll('<', '\\u003c')
    .replaceAll('\u2028', '\\u2028')
    .replaceAll('\u2029', '\\u2029');
}
