/**
 * Operations on one particular node or cluster. With several addresses they are refused, because the serving cluster may
 * not be the one that is meant. Commands are refused before they prompt; the paths cover `write` and `delete` too.
 */
import { posix } from 'node:path';
import { Failure } from '../../failure.ts';
import { type Address, addressLabel } from '../address.ts';

const COMMANDS = [
  /^operator (?:init|unseal|seal|step-down)$/,
  /^operator raft (?:join|remove-peer|promote|demote|snapshot restore)$/,
  /^operator dr (?:promote|failover|switchover|failback|follow|token|lost-rekey|backup restore)$/,
  /^operator dr (?:drill|source|stranded)\b/,
  /^operator (?:dr|performance) doctor$/,
];

const WRITES = [
  /^sys\/(?:init|unseal|seal|step-down|loggers)\//,
  /^sys\/storage\/raft\/(?:join|bootstrap|remove-peer|promote|demote|conversion|snapshot(?:-force|-convert)?)\//,
  /^sys\/replication\/(?:\w+\/)?(?:secondary|primary\/(?:enable|demote|disable)|recover|reindex|stranded|doctor)\//,
  /^sys\/replication\/dr\/(?:failover|switchover|failback|follow|lost-rekey|drill|source|backup\/restore|safety\/suspend)\//,
];

/** Throws Failure 1 if the command needs a single address. A DR operation token belongs to one secondary. */
export function checkCommand(addresses: readonly Address[], name: string, given: ReadonlySet<string>): void {
  if (COMMANDS.some((names) => names.test(name))) throw refusal(addresses, `"${name}"`);
  if (given.has('dr-token')) throw refusal(addresses, `"${name} -dr-token"`);
}

/** Throws Failure 1 if a write to `path` needs a single address. */
export function checkWrite(addresses: readonly Address[], path: string): void {
  const resolved = posix.join('/v1', path, '/').replace(/^\/v1\/(?:root\/)?/, '');
  if (WRITES.some((paths) => paths.test(resolved))) throw refusal(addresses, `A write to ${path}`);
}

function refusal(addresses: readonly Address[], what: string): Failure {
  const choices = addresses.map((address) => `    -address=${addressLabel(address)}`).join('\n');
  return new Failure(
    1,
    `${what} acts on one particular server, but several addresses are set. Name the one that you mean:\n\n${choices}`,
  );
}
