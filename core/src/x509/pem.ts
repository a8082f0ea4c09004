/** PEM text (RFC 7468) around base64 that is there already, as Go writes it. */

const LINE_LETTERS = 64;

/** With a line end at its end. */
export function pem(label: string, base64: string): string {
  const lines: string[] = [];
  for (let at = 0; at < base64.length; at += LINE_LETTERS) lines.push(base64.slice(at, at + LINE_LETTERS));
  return `-----BEGIN ${label}-----\n${lines.join('\n')}\n-----END ${label}-----\n`;
}

export function certificateChain(certificates: readonly string[]): string {
  return certificates.map((certificate) => pem('CERTIFICATE', certificate).trimEnd()).join('\n');
}

export type PemBlock = { readonly label: string; readonly base64: string };

/** Every block of a text, however its lines were broken on the way. */
export function pemBlocks(text: string): readonly PemBlock[] {
  const found = text
    .replaceAll(/\\r|\\n/g, '\n')
    .matchAll(/-----BEGIN ([A-Z0-9 ]+)-----([^-]*)-----END \1-----/g);
  return [...found].map(([, label = '', body = '']) => ({ label, base64: body.replaceAll(/\s/g, '') }));
}
