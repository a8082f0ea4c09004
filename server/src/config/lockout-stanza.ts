/** The `user_lockout` stanzas: when users are locked out after wrong passwords, by type of auth method. */

import { didYouMean } from '@holdfast/api/suggest';
import type { LockoutStanzas } from '@holdfast/core/backends/auth/lockout/settings';
import { BlockReader } from './block-reader.ts';
import type { Findings } from './findings.ts';

/** The labels that Vault accepts. */
const TYPES: readonly string[] = ['all', 'approle', 'userpass', 'ldap'];

export function readLockouts(reader: BlockReader, findings: Findings): LockoutStanzas | undefined {
  const stanzas: Record<string, LockoutStanzas[string]> = {};
  for (const block of reader.blocks('user_lockout', 1)) {
    const type = (block.labels[0] ?? '').toLowerCase();
    if (!TYPES.includes(type)) {
      const known = TYPES.join(', ');
      findings.problem(
        block.place,
        `"user_lockout" is for one of ${known}, not for "${type}"${didYouMean(type, TYPES)}`,
      );
      continue;
    }
    const inner = new BlockReader(reader.file, block.body, ` in user_lockout "${type}"`, findings);
    const threshold = inner.int('lockout_threshold', 0)?.value;
    const durationMs = inner.duration('lockout_duration')?.value;
    const counterResetMs = inner.duration('lockout_counter_reset')?.value;
    const disabled = inner.bool('disable_lockout')?.value;
    inner.finish();
    stanzas[type] = {
      ...(threshold !== undefined && { threshold }),
      ...(durationMs !== undefined && { durationMs }),
      ...(counterResetMs !== undefined && { counterResetMs }),
      ...(disabled !== undefined && { disabled }),
    };
  }
  return Object.keys(stanzas).length === 0 ? undefined : stanzas;
}
