import { after } from 'node:test';
import { engineConformance } from '@holdfast/core/storage/engine/testing/conformance';
import { databaseConfig, PostgresqlServer } from '../../testing/postgresql-server.ts';
import { openPostgresqlEngine } from '../open.ts';

const server = await PostgresqlServer.start();
after(() => server[Symbol.asyncDispose]());

let tables = 0;

engineConformance('postgresql', async () => {
  const table = `store ${tables++}`;
  return { open: () => openPostgresqlEngine(databaseConfig(server.url('?sslmode=disable'), { table })) };
});
