/**
 * One-time passwords: <mount>/creds, lookup and verify. A password is stored at `otp/<SHA-256>`, in one WAL entry with its lease.
 * It has 128 random bits, so its hash needs no salt.
 */

import { sshCreds, sshLookup, sshVerify } from '@holdfast/api/endpoints/ssh';
import { toHex, utf8 } from '../../../base/bytes.ts';
import { inRanges, isCidr } from '../../../base/cidr.ts';
import type { Env } from '../../../base/env.ts';
import { uuid } from '../../../base/ids.ts';
import { badRequest } from '../../../base/refusal.ts';
import { refuseSingleUseInCopy } from '../../../base/single-use.ts';
import { type Route, route } from '../../../model/logical/context.ts';
import type { ExternalContext } from '../../../model/logical/external-call.ts';
import type { FindRevived } from '../../../model/logical/lost-writes.ts';
import type { Json } from '../../../model/logical/request.ts';
import { mountRequestPath } from '../../../model/mounts/mount.ts';
import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import { getRole, itemsOf, type OtpRole, zeroAddressRoles } from './role.ts';
import { eachRole } from './roles.ts';

export type Password = {
  readonly ip: string;
  readonly username: string;
  readonly role: string;
  /** ms since 1970. It is stored here because after an outage the lease's revocation may wait behind many others. */
  readonly expireTime: number;
  /** Set only for a password that a drill's copy created. */
  readonly creationTime?: number;
};

export const PASSWORDS = 'otp/';

export const otpRoutes: readonly Route[] = [
  route(sshCreds, {
    async update({ view, env, fields, defaultLeaseTtlMs, maxLeaseTtlMs }) {
      const ip = addressOf(fields.ip);
      const role = await getRole(view, fields.role);
      if (role === undefined) throw badRequest(`Role "${fields.role}" not found`);
      if (role.key_type !== 'otp')
        throw badRequest(`role "${fields.role}" issues certificates: use sign/${fields.role}`);
      const username = userOf(role, fields.username);
      if (!covers(role, ip) && !(await zeroAddressRoles(view))?.includes(fields.role)) {
        throw badRequest('Error validating IP: IP does not belong to role');
      }
      const key = uuid(env.entropy);
      const entry = entryOf(env, key);
      const ttlMs = Math.min(defaultLeaseTtlMs, maxLeaseTtlMs);
      putJson(view, entry, {
        ip,
        username,
        role: fields.role,
        expireTime: env.clock.now() + ttlMs,
        ...(env.copiedAt !== undefined && { creationTime: env.clock.now() }),
      } satisfies Password);
      return {
        data: { ip, key, key_type: role.key_type, port: role.port, username },
        lease: { ttlMs, maxTtlMs: ttlMs, renewable: false, internal: { entry } },
      };
    },
  }),
  route(sshVerify, {
    async update({ view, env, fields: { otp = '' } }) {
      // SSH helpers check their configuration with this value.
      if (otp === 'verify-echo-request') return { data: { message: 'verify-echo-response' } };
      const password = /^[0-9a-f-]{36}$/.test(otp)
        ? await getJson<Password>(view, entryOf(env, otp))
        : undefined;
      if (password === undefined || password.expireTime <= env.clock.now()) throw badRequest('OTP not found');
      refuseSingleUseInCopy(env, 'a one-time password', password.creationTime);
      view.delete(entryOf(env, otp));
      return { data: { ip: password.ip, role_name: password.role, username: password.username } };
    },
  }),
  route(sshLookup, {
    async update({ view, env, fields }) {
      const ip = addressOf(fields.ip);
      const covering: string[] = [];
      for await (const [name, role] of eachRole(view, env)) {
        if (role.key_type === 'otp' && covers(role, ip)) covering.push(name);
      }
      const roles = [...new Set([...covering, ...((await zeroAddressRoles(view)) ?? [])])];
      return { data: { roles: roles.length === 0 ? null : roles } };
    },
  }),
];

export function revokePassword(internal: Json, external: ExternalContext): Promise<void> {
  return external.write(async (view) => view.delete(String(internal['entry'])));
}

/** Finds a password that works again because a failover lost the write in which the former primary used or revoked it. */
export const revivedPassword: FindRevived = async ({ view, mount }, key, lost) => {
  const password =
    lost === undefined && key.startsWith(PASSWORDS) ? await getJson<Password>(view, key) : undefined;
  return (
    password && {
      kind: 'one-time-password',
      name: `${password.username}@${password.ip}`,
      path: `${mountRequestPath(mount)}creds/${password.role}`,
      revoke: () => view.delete(key),
    }
  );
};

/** Returns the storage key of a password. */
export function entryOf(env: Env, password: string): string {
  return PASSWORDS + toHex(env.crypto.sha256(utf8(password)));
}

function addressOf(given: string | undefined): string {
  if (!given) throw badRequest('Missing ip');
  if (!/^[0-9a-f:.]{2,45}$/i.test(given) || !isCidr(given))
    throw badRequest(`Invalid IP "${given.slice(0, 64)}"`);
  return given.toLowerCase();
}

function covers(role: OtpRole, ip: string): boolean {
  return inRanges(ip, itemsOf(role.cidr_list)) && !inRanges(ip, itemsOf(role.exclude_cidr_list));
}

function userOf({ default_user: usual, allowed_users: allowed }: OtpRole, given: string | undefined): string {
  const user = given || usual;
  if (user === usual || allowed === '*' || itemsOf(allowed).includes(user)) return user;
  throw badRequest(
    allowed === ''
      ? 'Username has to be either in allowed users list or has to be a default username'
      : 'Username is not present is allowed users list',
  );
}
