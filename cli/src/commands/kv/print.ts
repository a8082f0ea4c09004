/** The tables with headings in which KV commands show a secret. */
import type { Secret } from '../../client/secret.ts';
import type { BaseCall, ExitCode } from '../../command.ts';
import { printData, printSecret, printSecretField } from '../../output/print.ts';
import type { TreeMap } from '../../output/tree.ts';
import type { Terminal } from '../../terminal.ts';

/** Prints the path under a heading, followed by an empty line. */
export function printPath(terminal: Terminal, path: string, title: string): void {
  terminal.output(heading(title, Buffer.byteLength(path)));
  terminal.output(path);
  terminal.output('');
}

/** Prints a map under a heading that is about as wide as its table. */
export function printHeaded(terminal: Terminal, title: string, map: TreeMap): ExitCode {
  const longest = Math.max(0, ...[...map.keys()].map((key) => Buffer.byteLength(key)));
  terminal.output(heading(title, longest + 4 + 'Value'.length));
  return printData(terminal, map);
}

/** Prints the response to the write of a version: its path and metadata. */
export function printVersion(call: BaseCall, path: string, secret: Secret): ExitCode {
  if (call.field !== '') return printSecretField(call.terminal, secret, call.field);
  const wrapped = secret.wrapInfo !== undefined && secret.wrapInfo.ttl !== 0;
  if (wrapped || call.terminal.format !== 'table') return printSecret(call.terminal, secret);
  printPath(call.terminal, path, 'Secret Path');
  return printHeaded(call.terminal, 'Metadata', secret.data ?? new Map());
}

function heading(title: string, width: number): string {
  const padding = width - (title.length + 2);
  const signs = padding <= 0 ? 4 : padding + (padding % 2);
  const side = '='.repeat(signs / 2);
  return `${side} ${title} ${side}`;
}
