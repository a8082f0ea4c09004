/** Ids of this machine's users and groups, by their names in /etc/passwd and /etc/group. */
import { readFileSync } from 'node:fs';

const FILES = { user: '/etc/passwd', group: '/etc/group' } as const;

/** Resolves a user or group name to its ID. A numeric ID is returned as it is. Undefined if there is no such account. */
export function accountId(kind: keyof typeof FILES, name: string): number | undefined {
  if (/^\d+$/.test(name)) return Number(name);
  let lines: readonly string[];
  try {
    lines = readFileSync(FILES[kind], 'utf8').split('\n');
  } catch {
    return undefined;
  }
  // Both files begin with name, password, id.
  const fields = lines.map((line) => line.split(':')).find(([known]) => known === name);
  return fields?.[2] !== undefined && /^\d+$/.test(fields[2]) ? Number(fields[2]) : undefined;
}
