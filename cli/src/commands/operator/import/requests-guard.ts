/**
 * The import guard for quotas and audit devices, which refuse requests whatever the policies say. It rejects a change with which
 * they could refuse the operators' logins and repairs.
 */
import { parseBool } from '@holdfast/api/values';
import { mapOf, numberOf, type TreeMap, textOf, textsOf } from '../../../output/tree.ts';
import { isSame, pick } from './fields.ts';
import { Journal } from './journal.ts';
import type { Guard, Planned, Servers } from './section.ts';
import { ItemFailure, type Server } from './server.ts';

type Logins = Guard['logins'];

const AUDIT = 'sys/audit/';
const RATE_LIMITS = 'sys/quotas/rate-limit/';
const LEASE_COUNTS = 'sys/quotas/lease-count/';
const EXEMPTIONS = ['rate_limit_exempt_paths', 'absolute_rate_limit_exempt_paths'];

/** The fewest requests that a rate limit must allow within `WAIT_SECONDS_MAX`: enough to log in, and to find and delete a quota. */
const REQUESTS_MIN = 10;
const WAIT_SECONDS_MAX = 3600;
const FREE_LEASES_MIN = 10;

/**
 * Returns the guard. `logins` are the auth mounts and roles with which the operators log in. Its `keeps` returns true if an item
 * is to be left as it is, and throws ItemFailure for an unsafe change.
 */
export function requestsGuard(run: Servers, logins: Logins): Guard {
  return {
    logins: [],
    async keeps(path, change) {
      if (path.startsWith(AUDIT)) return keepsDevice(run, change);
      if (path === 'sys/quotas/config') await checkExemptions(run.target, logins, change);
      const folder = [RATE_LIMITS, LEASE_COUNTS].find((one) => path.startsWith(one));
      if (folder !== undefined) await checkQuota(run.target, logins, folder, path, change);
      return false;
    },
  };
}

/**
 * Returns true if an identical audit device exists here and stays. Throws ItemFailure if the imported one would replace another,
 * or could block all requests. A request is served if any device logs it, and the server tests a new device unless `skip_test` or
 * a filter prevents that.
 */
async function keepsDevice(
  { target, origin }: Servers,
  { content, present, wasImported }: Planned,
): Promise<boolean> {
  const device = mapOf(content);
  if (present && !wasImported) {
    if (device.get('type') === present.get('type') && isSame(optionsOf(device), optionsOf(present)))
      return true;
    throw new ItemFailure(
      'an audit device of this name was enabled here, so no import replaces it; use another name on one server, or use -exclude',
    );
  }
  if (!isOn(device, 'skip_test') && !hasFilter(device)) return false;
  const { entries } = await new Journal(target, [origin, 'sys/', 'audit/', '']).load();
  const hasOwnDevice = [...mapOf(await target.read('sys/audit'))].some(
    ([name, row]) => !entries.has(name) && !hasFilter(mapOf(row)) && !isOn(mapOf(row), 'fallback'),
  );
  if (hasOwnDevice) return false;
  throw new ItemFailure(
    'this device would not be tested, and could block all logins; first enable an audit device without a filter here, or use -exclude',
  );
}

function optionsOf(device: TreeMap): TreeMap {
  return mapOf(device.get('options'));
}

function hasFilter(device: TreeMap): boolean {
  return textOf(optionsOf(device).get('filter')).trim() !== '';
}

function isOn(device: TreeMap, option: string): boolean {
  return parseBool(textOf(optionsOf(device).get(option))) === true;
}

async function checkExemptions(target: Server, logins: Logins, { content, present }: Planned): Promise<void> {
  const exempt = (config: TreeMap) => EXEMPTIONS.flatMap((field) => textsOf(config.get(field)));
  if (exempt(mapOf(present)).some((path) => !exempt(mapOf(content)).includes(path)))
    await checkStored(target, logins, RATE_LIMITS);
}

async function checkQuota(
  target: Server,
  logins: Logins,
  folder: string,
  path: string,
  { content, present }: Planned,
): Promise<void> {
  if (content !== undefined && (await locksOut(target, logins, folder, mapOf(content))))
    throw new ItemFailure(
      'this quota could lock the operators out of this server; relax it or narrow its path on the source server, or use -exclude',
    );
  // Only the most specific quota applies, so another one takes over what this one no longer covers.
  const scope = (quota: TreeMap) => pick(quota, ['path', 'role']);
  if (present && covers(logins, folder, present) && !isSame(scope(present), scope(mapOf(content))))
    await checkStored(target, logins, folder, path);
}

async function checkStored(target: Server, logins: Logins, folder: string, except = ''): Promise<void> {
  for (const path of (await target.list(folder)).map((name) => folder + name)) {
    if (path !== except && (await locksOut(target, logins, folder, mapOf(await target.read(path)))))
      throw new ItemFailure(
        `after this change, ${path} could lock the operators out of this server; relax that quota here, or use -exclude`,
      );
  }
}

async function locksOut(target: Server, logins: Logins, folder: string, quota: TreeMap): Promise<boolean> {
  if (!covers(logins, folder, quota)) return false;
  const number = (field: string) => numberOf(quota.get(field));
  if (folder === LEASE_COUNTS) {
    const mount = logins.find((login) => prefixOf(quota).startsWith(login.mount))?.mount;
    return (await countLeases(target, mount ?? '')) + FREE_LEASES_MIN > number('max_leases');
  }
  const rate = Math.floor(Math.min(number('rate'), number('secondary_rate') || number('rate')));
  const interval = number('interval') || 1;
  return (
    rate * Math.floor(WAIT_SECONDS_MAX / interval) < REQUESTS_MIN ||
    number('block_interval') > WAIT_SECONDS_MAX
  );
}

function covers(logins: Logins, folder: string, quota: TreeMap): boolean {
  const [prefix, role] = [prefixOf(quota), textOf(quota.get('role')).toLowerCase()];
  const overlaps = (mount: string) => mount.startsWith(prefix) || prefix.startsWith(mount);
  return (
    logins.some((login) => overlaps(login.mount) && (role === '' || ['', role].includes(login.role))) ||
    (folder === RATE_LIMITS && ['sys/', 'auth/token/'].some(overlaps))
  );
}

function prefixOf(quota: TreeMap): string {
  return textOf(quota.get('path')).replace(/\*$/, '');
}

/** Counts the leases below `prefix`. Without a prefix it includes the descendant namespaces. */
async function countLeases(server: Server, prefix: string): Promise<number> {
  let count = 0;
  for (const name of await server.list(`sys/leases/lookup/${prefix}`))
    count += name.endsWith('/') ? await countLeases(server, prefix + name) : 1;
  for (const name of prefix === '' ? await server.list('sys/namespaces/') : [])
    count += await countLeases(server.below(name), '');
  return count;
}
