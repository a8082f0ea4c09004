/** Default values and input validation that the guided tasks share. Pure. */
import type { Mount } from '../secrets/mounts.ts';

export type Values = Readonly<Record<string, string>>;

/** Validation errors, by field. */
export type ValidationErrors<V extends Values> = { readonly [name in keyof V]?: string | undefined };

/** None of these characters has a meaning in a policy, a URL or a shell. */
const NAME = /^\w(?:[\w.-]*\w)?$/;

export function checkName(name: string): string | undefined {
  if (name === '') return 'This field is required.';
  return NAME.test(name) ? undefined : 'Use letters, digits and "_", with "-" or "." between them.';
}

export function checkFolder(path: string): string | undefined {
  if (path === '' || !path.includes('/')) return checkName(path);
  return path.split('/').every((name) => NAME.test(name))
    ? undefined
    : 'Use names of letters, digits, "_", "-" and ".", with one "/" between them.';
}

/** The path must be free, or hold a mount of this type. */
export function checkMount(mounts: readonly Mount[], path: string, type: string): string | undefined {
  const other = mounts.find((mount) =>
    mount.path === `${path}/` ? mount.type !== type : overlaps(mount, path),
  );
  return checkFolder(path) ?? (other && `${other.path} is in use by a mount of type ${other.type}.`);
}

/** `name`, or the first of `name-2`, `name-3` and so on that is free. */
export function freePath(mounts: readonly Mount[], name: string): string {
  const paths = [name, ...mounts.map((_, at) => `${name}-${at + 2}`)];
  return paths.find((path) => !mounts.some((mount) => overlaps(mount, path))) ?? name;
}

/** The mount of this type that is called `name`, else the first one, else a free path. */
export function usualPath(mounts: readonly Mount[], type: string, name = type): string {
  const paths = mounts
    .filter((mount) => mount.type === type)
    .map((mount) => mount.path.slice(0, -1))
    .filter((path) => checkFolder(path) === undefined);
  return paths.includes(name) ? name : (paths[0] ?? freePath(mounts, name));
}

function overlaps(mount: Mount, path: string): boolean {
  return mount.path.startsWith(`${path}/`) || `${path}/`.startsWith(mount.path);
}

export function policyRule(path: string, capabilities: readonly string[]): string {
  const list = capabilities.map((name) => `"${name}"`).join(', ');
  return `path "${path}" {\n  capabilities = [${list}]\n}\n`;
}

/** Durations to choose from: the API's value, and how it reads. */
export const DURATIONS = {
  '15m': '15 minutes',
  '1h': '1 hour',
  '8h': '8 hours',
  '24h': '24 hours',
  '168h': '7 days',
  '720h': '30 days',
  '2160h': '90 days',
  '8760h': '1 year',
  '43800h': '5 years',
  '87600h': '10 years',
  '0': 'No expiry',
} as const;

export function durationLabel(value: string): string {
  return new Map<string, string>(Object.entries(DURATIONS)).get(value) ?? value;
}

export function durationOptions(...values: readonly (keyof typeof DURATIONS)[]) {
  return values.map((value) => ({ value, label: DURATIONS[value] }));
}

export const ACCESS = [
  { value: 'readonly', label: 'Read only' },
  { value: 'readwrite', label: 'Read and write' },
] as const;
