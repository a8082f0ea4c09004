/**
 * Parses the `backup` block of a deployment's description file. It has the destination `to`, and the fields of the API's backup
 * configuration.
 */
import { readFileSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { sysBackupConfig } from '@holdfast/api/endpoints/sys-backup';
import { decodeText } from '@holdfast/api/text';
import { messageOf } from '@holdfast/api/values';
import { DEFAULTS, settingsToStore } from '@holdfast/core/backup/settings';
import type { Environment } from '../config/assemble.ts';
import type { BlockReader } from '../config/block-reader.ts';
import { ConfigError, positionText, type SourcePosition } from '../config/findings.ts';
import type { Backup, Description } from './description.ts';
import { PATH } from './names.ts';

const NOT_IN_BLOCK = ['name', 'storage_type', 'path_prefix', 'aws_s3_bucket'];

/** Reads the block. Returns undefined after reporting a mistake. */
export function readBackup(reader: BlockReader, place: SourcePosition): Backup | undefined {
  const to = reader.given('to');
  const destination = destinationOf(to?.value.trim() ?? '');
  const fields = { ...destination };
  const given = { ...destination };
  for (const [name, { type }] of Object.entries(sysBackupConfig.fields)) {
    if (NOT_IN_BLOCK.includes(name)) continue;
    const value = (type === 'int' ? reader.int(name, 0) : reader[type](name))?.value;
    if (value === undefined) continue;
    given[name] = value;
    fields[name] = type === 'duration' ? `${Number(value) / 1000}s` : value;
  }
  reader.finish('refuse');
  if (destination === undefined) {
    reader.findings.problem(
      to?.place ?? place,
      `"to" in "backup" must be s3://BUCKET/PREFIX or ${PATH.wanted}`,
    );
    return undefined;
  }
  try {
    return { place, fields, settings: settingsToStore(DEFAULTS, given) };
  } catch (error) {
    reader.findings.problem(place, `backup: ${messageOf(error)}`);
    return undefined;
  }
}

/**
 * Returns the body of the API request that configures the backup. References (`env://`, `file://`) are read on this machine, and
 * a relative path is resolved against the description. Throws ConfigError.
 */
export function backupFields({ file, backup }: Description, environment: Environment): Backup['fields'] {
  const resolved = Object.entries(backup.fields).map(([name, value]) => {
    const [, scheme, rest = ''] = /^(env|file):\/\/(.*)$/.exec(String(value)) ?? [];
    if (scheme === undefined) return [name, value];
    try {
      const text =
        scheme === 'env' ? environment[rest] : decodeText(readFileSync(resolve(dirname(file), rest)));
      if (!text?.trim()) throw new Error(`${rest} is empty or not set`);
      return [name, text.trim()];
    } catch (error) {
      throw new ConfigError([`${positionText(backup.place)}: "${name}" in "backup": ${messageOf(error)}`]);
    }
  });
  return Object.fromEntries(resolved);
}

function destinationOf(to: string): Backup['fields'] | undefined {
  const [, bucket, prefix = ''] = /^s3:\/\/([^/]*)\/?(.*)$/i.exec(to) ?? [];
  if (bucket !== undefined) return { storage_type: 'aws-s3', aws_s3_bucket: bucket, path_prefix: prefix };
  const folder = PATH.parse(to.replace(/^file:\/\//i, ''));
  return folder === undefined ? undefined : { storage_type: 'local', path_prefix: folder };
}
