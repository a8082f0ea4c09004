/**
 * The lease of a cluster as a row beside the one of the writer, so that every node over the same data meets it, whatever its
 * settings say. Where several nodes are wanted each has a row in Vault's table of locks, too, as long as it lives. What has
 * expired is decided by the database's clock alone; a holder counts on its own, from before it asked, so it stops first.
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
/** How long a node that says nothing is still listed, ms. */
const MEMBER_MS = 60_000;
/**
 * A renewal waits for as long as the lease lasts, and this long at least, ms. A busy database answers sooner on the
 * connection that stands than on a new one.
 */
const RENEW_MS_MIN = 500;
const ASK_MS_MAX = 2000;
const PAUSE_MS = 25;

/**
 * A condition that always holds, and bounds the statement's wait for a row. A commit keeps its rows while its synchronous
 * replica is away, and a session that waits behind it does not notice that its client has left: try after try would
 * use up the connections of the database.
 */
const WAITS_BRIEFLY = `set_config('lock_timeout', '${ASK_MS_MAX}', true) IS NOT NULL`;

type LeaseStatements = {
  readonly take: string;
  readonly renew: string;
  readonly release: string;
  readonly holder: string;
};

/** $1 is the identity of the lease, $2 the node as JSON, $3 the ms that it lasts. */
function leaseStatements(name: string): LeaseStatements {
  const table = quoted(name);
  // An integer: the text of a float depends on `extra_float_digits`.
  const now = '(extract(epoch FROM now()) * 1000)::bigint';
  const row = `path = '${WRITER_PATH}' AND key = 'lease'`;
  const field = (of: string, named: string) => `convert_from(${of}value, 'UTF8')::json ->> '${named}'`;
  const until = (of = '') => `(${field(of, 'until')})::float8`;
  const value = `convert_to(json_build_object('holder', $1::text, 'until', ${now} + $3::int, 'node', $2::json)::text, 'UTF8')`;
  return {
    // $4 is this process: a lease whose winning it never heard of is its own.
    take: `
      INSERT INTO ${table} AS held (parent_path, path, key, value)
      SELECT '', '${WRITER_PATH}', 'lease', ${value} WHERE ${WAITS_BRIEFLY}
      ON CONFLICT (path, key) DO UPDATE SET value = excluded.value
      WHERE ${until('held.')} < ${now} OR starts_with(${field('held.', 'holder')}, $4)
      RETURNING true`,
    renew: `UPDATE ${table} SET value = ${value} WHERE ${row} AND ${field('', 'holder')} = $1 AND ${WAITS_BRIEFLY} RETURNING true`,
    release: `DELETE FROM ${table} WHERE ${row} AND ${field('', 'holder')} = $1 AND ${WAITS_BRIEFLY}`,
    holder: `SELECT ${field('', 'node')} FROM ${table} WHERE ${row} AND ${until()} >= ${now}`,
  };
}

type MemberStatements = { readonly echo: string; readonly forget: string; readonly members: string };

function memberStatements(name: string): MemberStatements {
  const table = quoted(name);
  return {
    echo: `
      INSERT INTO ${table} (ha_key, ha_identity, ha_value, valid_until)
      SELECT '${NODES}' || $1::text, $1::text, $2::text, now() + $3 * interval '1 millisecond' WHERE ${WAITS_BRIEFLY}
      ON CONFLICT (ha_key) DO UPDATE
      SET ha_identity = excluded.ha_identity, ha_value = excluded.ha_value, valid_until = excluded.valid_until`,
    forget: `DELETE FROM ${table} WHERE starts_with(ha_key, '${NODES}') AND valid_until < now() AND ${WAITS_BRIEFLY}`,
    members: `
      SELECT ha_value, (extract(epoch FROM now() - valid_until) * 1000)::int + $1
      FROM ${table} WHERE starts_with(ha_key, '${NODES}') AND valid_until >= now() ORDER BY ha_key`,
  };
}

export type PostgresqlLeaser = Leaser & { close(): Promise<void> };

/** Its methods reject with Fault when the database gives no answer; `renew` gives false then. */
export function postgresqlLeaser(
  storage: Pick<PostgresqlConfig, 'address' | 'table' | 'haTable'>,
  { clock, log }: { readonly clock: Clock; readonly log?: Log },
): PostgresqlLeaser {
  const connection = new Connection(storage.address, log);
  const statements = leaseStatements(storage.table);
  const nodes = storage.haTable === undefined ? undefined : memberStatements(storage.haTable);
  const process = `${randomBytes(16).toString('hex')}/`;
  let leases = 0;

  const ask = async (
    asked: string,
    values: readonly Parameter[],
    msMax = ASK_MS_MAX,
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
        // A lost connection is made anew for as long as the lease lasts; after that, once more.
        for (let first = true; !ended && (first || clock.monotonic() < until); first = false) {
          const asked = clock.monotonic();
          const msMax = Math.max(RENEW_MS_MIN, until - asked);
          const asking = ask(statements.renew, [identity, info, LEASE_MS], msMax);
          const rows = await asking.catch(() => undefined);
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
        await ask(statements.release, [identity]);
      },
    };
  };

  const holder = async (): Promise<NodeInfo | undefined> => {
    const [row] = await ask(statements.holder, []);
    return row && (JSON.parse(row[0] as string) as NodeInfo);
  };

  return {
    async acquire(info) {
      leases += 1;
      const identity = `${process}${leases}`;
      const text = JSON.stringify(info);
      const asked = clock.monotonic();
      const rows = await ask(statements.take, [identity, text, LEASE_MS, process]);
      if (rows.length === 0) return undefined;
      if (nodes !== undefined) await ask(nodes.forget, []);
      return leaseFrom(identity, text, asked);
    },
    holder,
    async echo(info) {
      if (nodes !== undefined) await ask(nodes.echo, [info.id, JSON.stringify(info), MEMBER_MS]);
    },
    async members() {
      const active = await holder();
      if (nodes === undefined)
        return active === undefined ? [] : [{ ...active, active: true, lastEchoAgoMs: 0 }];
      const rows = (await ask(nodes.members, [MEMBER_MS])) as readonly [string, number][];
      return rows.map(([text, lastEchoAgoMs]): Member => {
        const info = JSON.parse(text) as NodeInfo;
        return { ...info, active: info.id === active?.id, lastEchoAgoMs };
      });
    },
    close: () => connection.close(),
  };
}
