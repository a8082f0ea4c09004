/**
 * The leader lease, stored as a row beside the writer row, so that every node on the same data competes for it regardless of its
 * settings. With HA enabled, each live node also has a row in Vault's lock table, which its heartbeat (`echo`) refreshes. Only
 * the database's clock decides expiry. A holder counts on its own clock from before it sent the request, so it stops first.
 */
import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Clock, Log } from '@holdfast/core/base/env';
import { LEASE_MS } from '@holdfast/core/base/limits';
import { Fault } from '@holdfast/core/base/refusal';
import type { Lease, Leaser } from '@holdfast/core/cluster/lease/lease';
import type { Member, NodeInfo } from '@holdfast/core/model/ha/nodes';
import type { PostgresqlConfig } from '../../config/database-stanza.ts';
import { Connection, type Parameter, type Row } from './connection.ts';
import { statementProblem } from './problem.ts';
import { quoted, WRITER_PATH } from './statements.ts';

const NODES = 'holdfast/node/';
/** How long a node stays listed after its last heartbeat, ms. */
const MEMBER_MS = 60_000;
/**
 * The minimum timeout of a renewal, which otherwise waits for the rest of the lease, ms. A busy database responds sooner on the
 * existing connection than on a new one.
 */
const RENEW_MS_MIN = 500;
const QUERY_MS_MAX = 2000;
const PAUSE_MS = 25;

/**
 * A condition that is always true, and limits the statement's wait for a row lock. A commit keeps its locks while its synchronous
 * replica is unavailable, and a session that waits behind it does not notice that its client has left. Retries would then use up
 * the database's connections.
 */
const WITH_LOCK_TIMEOUT = `set_config('lock_timeout', '${QUERY_MS_MAX}', true) IS NOT NULL`;

type LeaseStatements = {
  readonly take: string;
  readonly renew: string;
  readonly release: string;
  readonly holder: string;
};

/** $1 is the identity of the lease, $2 the node as JSON, $3 its duration in ms. */
function leaseStatements(name: string): LeaseStatements {
  const table = quoted(name);
  // An integer: the text of a float depends on `extra_float_digits`.
  const now = '(extract(epoch FROM now()) * 1000)::bigint';
  const row = `path = '${WRITER_PATH}' AND key = 'lease'`;
  const field = (of: string, named: string) => `convert_from(${of}value, 'UTF8')::json ->> '${named}'`;
  const until = (of = '') => `(${field(of, 'until')})::float8`;
  const value = `convert_to(json_build_object('holder', $1::text, 'until', ${now} + $3::int, 'node', $2::json)::text, 'UTF8')`;
  return {
    // $4 identifies this process, which may retake a lease that it won without learning of it.
    take: `
      INSERT INTO ${table} AS held (parent_path, path, key, value)
      SELECT '', '${WRITER_PATH}', 'lease', ${value} WHERE ${WITH_LOCK_TIMEOUT}
      ON CONFLICT (path, key) DO UPDATE SET value = excluded.value
      WHERE ${until('held.')} < ${now} OR starts_with(${field('held.', 'holder')}, $4)
      RETURNING true`,
    renew: `UPDATE ${table} SET value = ${value} WHERE ${row} AND ${field('', 'holder')} = $1 AND ${WITH_LOCK_TIMEOUT} RETURNING true`,
    release: `DELETE FROM ${table} WHERE ${row} AND ${field('', 'holder')} = $1 AND ${WITH_LOCK_TIMEOUT}`,
    holder: `SELECT ${field('', 'node')} FROM ${table} WHERE ${row} AND ${until()} >= ${now}`,
  };
}

type MemberStatements = { readonly echo: string; readonly forget: string; readonly members: string };

function memberStatements(name: string): MemberStatements {
  const table = quoted(name);
  return {
    echo: `
      INSERT INTO ${table} (ha_key, ha_identity, ha_value, valid_until)
      SELECT '${NODES}' || $1::text, $1::text, $2::text, now() + $3 * interval '1 millisecond' WHERE ${WITH_LOCK_TIMEOUT}
      ON CONFLICT (ha_key) DO UPDATE
      SET ha_identity = excluded.ha_identity, ha_value = excluded.ha_value, valid_until = excluded.valid_until`,
    forget: `DELETE FROM ${table} WHERE starts_with(ha_key, '${NODES}') AND valid_until < now() AND ${WITH_LOCK_TIMEOUT}`,
    members: `
      SELECT ha_value, (extract(epoch FROM now() - valid_until) * 1000)::int + $1
      FROM ${table} WHERE starts_with(ha_key, '${NODES}') AND valid_until >= now() ORDER BY ha_key`,
  };
}

export type PostgresqlLeaser = Leaser & { close(): Promise<void> };

/** Creates the leaser. Its methods reject with Fault when the database does not respond, except `renew`, which returns false. */
export function postgresqlLeaser(
  storage: Pick<PostgresqlConfig, 'address' | 'table' | 'haTable'>,
  { clock, log }: { readonly clock: Clock; readonly log?: Log },
): PostgresqlLeaser {
  const connection = new Connection(storage.address, log);
  const statements = leaseStatements(storage.table);
  const nodes = storage.haTable === undefined ? undefined : memberStatements(storage.haTable);
  const process = `${randomBytes(16).toString('hex')}/`;
  let leases = 0;

  const query = async (
    asked: string,
    values: readonly Parameter[],
    msMax = QUERY_MS_MAX,
  ): Promise<readonly Row[]> => {
    try {
      return await connection.run(asked, values, msMax);
    } catch (error) {
      const problem = statementProblem(error);
      throw new Fault(`the database did not respond to the lease query: ${problem.message}`, problem);
    }
  };

  const leaseFrom = (identity: string, info: string, won: number): Lease => {
    let until = won + LEASE_MS;
    let ended = false;
    return {
      until: () => (ended ? Number.NEGATIVE_INFINITY : until),
      async renew() {
        // Retry on a new connection while the lease lasts. An expired lease still gets one attempt.
        for (let first = true; !ended && (first || clock.monotonic() < until); first = false) {
          const asked = clock.monotonic();
          const msMax = Math.max(RENEW_MS_MIN, until - asked);
          const pending = query(statements.renew, [identity, info, LEASE_MS], msMax);
          const rows = await pending.catch(() => undefined);
          if (rows === undefined) {
            await sleep(PAUSE_MS);
            continue;
          }
          if (rows.length === 0) ended = true;
          else until = asked + LEASE_MS;
          return !ended;
        }
        return false;
      },
      async release() {
        if (ended) return;
        ended = true;
        await query(statements.release, [identity]);
      },
    };
  };

  const holder = async (): Promise<NodeInfo | undefined> => {
    const [row] = await query(statements.holder, []);
    return row && (JSON.parse(row[0] as string) as NodeInfo);
  };

  return {
    async acquire(info) {
      leases += 1;
      const identity = `${process}${leases}`;
      const text = JSON.stringify(info);
      const asked = clock.monotonic();
      const rows = await query(statements.take, [identity, text, LEASE_MS, process]);
      if (rows.length === 0) return undefined;
      if (nodes !== undefined) await query(nodes.forget, []);
      return leaseFrom(identity, text, asked);
    },
    holder,
    async echo(info) {
      if (nodes !== undefined) await query(nodes.echo, [info.id, JSON.stringify(info), MEMBER_MS]);
    },
    async members() {
      const active = await holder();
      if (nodes === undefined)
        return active === undefined ? [] : [{ ...active, active: true, lastEchoAgoMs: 0 }];
      const rows = (await query(nodes.members, [MEMBER_MS])) as readonly [string, number][];
      return rows.map(([text, lastEchoAgoMs]): Member => {
        const info = JSON.parse(text) as NodeInfo;
        return { ...info, active: info.id === active?.id, lastEchoAgoMs };
      });
    },
    close: () => connection.close(),
  };
}
