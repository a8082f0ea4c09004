/**
 * The built-in database plugins, under Vault's names. Each default username template fits the name length that its database
 * allows.
 */
import { DATABASE_PLUGINS } from '@holdfast/api/endpoints/database';
import type { Dialect } from './dialects/dialect.ts';
import { mysql } from './dialects/mysql.ts';
import { postgresql } from './dialects/postgresql.ts';
import { redis } from './dialects/redis.ts';

type PluginName = (typeof DATABASE_PLUGINS)[number];

type DatabasePlugin = { readonly dialect: Dialect; readonly usernameTemplate: string };

function nameTemplate(format: string, partLength: number, length: number, more = ''): string {
  const parts = `(truncate ${partLength} .DisplayName) (truncate ${partLength} .RoleName) (random 20) unix_time`;
  return `{{printf "${format}" ${parts} | truncate ${length}${more}}}`;
}

const SHORT_MYSQL = {
  dialect: mysql,
  usernameTemplate: '{{print "v-" (truncate 4 .RoleName) "-" (random 20) | truncate 16}}',
};
const REDIS = { dialect: redis, usernameTemplate: nameTemplate('v_%s_%s_%s_%s', 32, 100, ' | uppercase') };

export const PLUGINS: Readonly<Record<PluginName, DatabasePlugin>> = {
  'postgresql-database-plugin': {
    dialect: postgresql,
    usernameTemplate: nameTemplate('v-%s-%s-%s-%s', 8, 63),
  },
  'mysql-database-plugin': { dialect: mysql, usernameTemplate: nameTemplate('v-%s-%s-%s-%s', 10, 32) },
  'mysql-aurora-database-plugin': SHORT_MYSQL,
  'mysql-rds-database-plugin': SHORT_MYSQL,
  'mysql-legacy-database-plugin': SHORT_MYSQL,
  'redis-database-plugin': REDIS,
  'valkey-database-plugin': REDIS,
};

export function builtInPlugin(name: string): DatabasePlugin | undefined {
  const known = DATABASE_PLUGINS.find((one) => one === name);
  return known && PLUGINS[known];
}
