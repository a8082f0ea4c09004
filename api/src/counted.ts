/** A number with its noun, as the server and the CLI write it. */

export function counted(count: number, one: string, many = `${one}s`): string {
  return `${count} ${count === 1 ? one : many}`;
}

export function walEntries(count: number): string {
  return counted(count, 'WAL entry', 'WAL entries');
}
