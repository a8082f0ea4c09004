/** Formats a count with its singular or plural noun, for the server and the CLI. */

export function counted(count: number, one: string, many = `${one}s`): string {
  return `${count} ${count === 1 ? one : many}`;
}

export function walEntries(count: number): string {
  return counted(count, 'WAL entry', 'WAL entries');
}
