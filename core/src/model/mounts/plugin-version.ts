/** Semantic versions of plugins. '' means unversioned, and sorts first. */
import { badRequest } from '../../base/refusal.ts';

const VERSION = /^v?(\d{1,15}(?:\.\d{1,15})*)(-[\w~-]+(?:\.[\w~-]+)*)?(\+[\w~-]+(?:\.[\w~-]+)*)?$/;
const VERSION_LENGTH_MAX = 128;

/** `1.2` becomes `v1.2.0`. Undefined for a malformed version. */
export function canonicalVersion(given: string): string | undefined {
  if (given === '') return '';
  if (given.length > VERSION_LENGTH_MAX) return undefined;
  const [, release, prerelease = '', build = ''] = VERSION.exec(given) ?? [];
  if (release === undefined) return undefined;
  const [major, minor = 0, patch = 0, ...more] = release.split('.').map(Number);
  const version = `v${[major, minor, patch, ...more].join('.')}${prerelease}${build}`;
  return version.length > VERSION_LENGTH_MAX ? undefined : version;
}

/** Like `canonicalVersion`, for a field of a request. Refusal 400 if it is malformed. */
export function parsePluginVersion(given: unknown): string {
  const version = typeof given === 'string' ? canonicalVersion(given) : undefined;
  if (version !== undefined) return version;
  throw badRequest(`version ${JSON.stringify(given)} is not a valid semantic version: Malformed version`);
}

export function isBuiltinVersion(version: string): boolean {
  return version.split('+')[1]?.split('.').includes('builtin') ?? false;
}

/** By the precedence of Semantic Versioning 2.0.0. */
export function comparePluginVersions(a: string, b: string): number {
  if (a === '' || b === '') return a.length - b.length;
  const [, releaseA = '', preA = ''] = VERSION.exec(a) ?? [];
  const [, releaseB = '', preB = ''] = VERSION.exec(b) ?? [];
  return (
    compareIdentifiers(releaseA, releaseB) ||
    (preA && preB ? compareIdentifiers(preA.slice(1), preB.slice(1)) : preB.length - preA.length)
  );
}

function compareIdentifiers(a: string, b: string): number {
  const [ones, others] = [a.split('.'), b.split('.')];
  const at = ones.findIndex((one, index) => one !== others[index]);
  const [one, other] = [ones[at], others[at]];
  if (one === undefined || other === undefined) return ones.length - others.length;
  const isNumber = /^\d+$/.test(one);
  if (isNumber !== /^\d+$/.test(other)) return isNumber ? -1 : 1;
  if (isNumber) return Number(one) - Number(other);
  return one < other ? -1 : 1;
}
