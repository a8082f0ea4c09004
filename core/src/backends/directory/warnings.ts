/** Warnings for a change to a directory's settings, and the check of a new address. */

import type { Context } from '../../model/logical/context.ts';
import { announceAddress, type Destination } from '../../model/logical/new-address.ts';
import { missingPolicyWarnings } from '../accounts/warnings.ts';
import {
  bindPasswordAfter,
  type ConfigCall,
  type Connection,
  DEFAULT_SETTINGS,
  getConnection,
  targetOf,
  urlsIn,
} from './connection.ts';
import { isSameDn } from './names.ts';

type Call = ConfigCall & Pick<Context, 'tx' | 'request' | 'caller' | 'isConversion'>;

/**
 * Returns the warnings for a change. Call it before `after` is stored. `hasAccounts`: the mount also manages the passwords of
 * other accounts. Throws Refusal 400 if the caller may not send a stored password to the new address.
 */
export async function connectionWarnings(
  call: Call,
  after: Connection,
  hasAccounts = false,
): Promise<readonly string[]> {
  const { fields, given } = call;
  const { binddn } = after.settings;
  const before = await getConnection(call.view);
  const isKept = !fields.bindpass && (await bindPasswordAfter(call, after)) !== '';
  const oldDn = before?.settings.binddn ?? '';
  const isOtherAccount = binddn !== '' && oldDn !== '' && !isSameDn(binddn, oldDn);
  return [
    ...announceAddress(call, {
      secrets: [
        isKept && { name: 'the stored bindpass', field: 'bindpass' },
        hasAccounts && { name: 'the passwords of the managed accounts' },
      ],
      before: before === undefined ? [] : destinationsOf(before),
      after: destinationsOf(after),
    }),
    ...(isKept && isOtherAccount
      ? ['binddn has changed, but bindpass is still that of the previous account.']
      : []),
    ...(given.has('request_timeout') || given.has('connection_timeout') ? timeoutWarnings(after) : []),
    ...(await missingPolicyWarnings(call)),
  ];
}

function destinationsOf({ settings, rotationUrl = '' }: Connection): readonly Destination[] {
  const encrypted = settings.insecure_tls ? 'unverified' : 'verified';
  return [...urlsIn('url', settings.url), ...urlsIn('rotation_url', rotationUrl.toLowerCase())].map(
    (address) => ({
      address,
      tls: settings.starttls || address.startsWith('ldaps:') ? encrypted : 'optional',
      trust: [settings.certificate],
    }),
  );
}

/** The default of request_timeout is also that of max_request_duration. */
function timeoutWarnings({ settings }: Connection): readonly string[] {
  const { urls, connectMs, requestMs } = targetOf(settings);
  const msMax = DEFAULT_SETTINGS.request_timeout;
  if (requestMs <= msMax && connectMs * (urls.length - 1) < msMax) return [];
  return [
    `A request ends after the server's max_request_duration, by default ${msMax / 1000} s, whatever request_timeout and connection_timeout allow.`,
  ];
}
