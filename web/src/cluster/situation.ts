/**
 * The cluster that serves the clients of a replication set now, what the loss of this one would cost, and what a promotion
 * would do. A server of an older release does not tell it in so many words: then it follows from the rest of its status,
 * and stays unknown where that says nothing. Pure.
 */
import type {
  PromotionOutlook,
  ProtectionStatus,
  ServingStatus,
  StatusFields,
} from '@holdfast/api/dr-status';
import type { DrFacts } from './facts.ts';
import { list, number, object, text, type Unchecked } from './members.ts';

export type Serving = {
  readonly isThis: boolean;
  /** Empty when unknown, as the ID and the addresses. */
  readonly name: string;
  readonly id: string;
  readonly apiAddress: string;
  readonly clusterAddress: string;
  /** RFC 3339: when it was promoted. */
  readonly since: string | undefined;
  readonly lastHeard: string | undefined;
  /** Counted by the server. */
  readonly secondsSinceHeard: number | undefined;
  /** This cluster does not hear it now. */
  readonly isSilent: boolean;
};

/** Whether another cluster could take over from this primary. */
export type Protection = {
  readonly isProtected: boolean;
  readonly known: number;
  readonly connected: number;
  /** Undefined: no secondary is connected, so nobody knows. */
  readonly unconfirmedRecords: number | undefined;
};

/** What promoting this secondary now would do. */
export type IfPromoted = {
  readonly possible: 'yes' | 'force' | 'no';
  readonly reason: string;
  readonly missingRecords: number | undefined;
  readonly missingSeconds: number | undefined;
  readonly losesNothing: boolean;
};

/** Something that this secondary needs once it is promoted, tried in advance. */
export type Check = {
  readonly name: string;
  readonly subject: string;
  readonly state: 'go' | 'warn' | 'stop';
  readonly reason: string;
  readonly remedy: string;
};

export type Situation = {
  /** Undefined: no cluster serves, or nobody here knows of it. */
  readonly serving: Serving | undefined;
  /** Of a primary. */
  readonly protection: Protection | undefined;
  /** Of a secondary. */
  readonly ifPromoted: IfPromoted | undefined;
  readonly checks: readonly Check[];
  /** Of a primary: keys that no secondary has, and data that a secondary cannot serve. */
  readonly gaps: readonly Check[];
};

/** @param json the same status as `dr`, for the members that older releases do not have. */
export function situationOf(json: Unchecked<StatusFields>, dr: DrFacts): Situation {
  const serving = object(json.serving);
  const protection = object(json.protection);
  const promoted = object(json.if_promoted);
  return {
    serving: 'serving' in json ? serving && parseServing(serving) : servingFrom(dr),
    protection: protection === undefined ? protectionFrom(dr) : parseProtection(protection),
    ifPromoted: promoted === undefined ? ifPromotedFrom(dr) : parseIfPromoted(promoted),
    checks: list(json.checks).map((row) => parseCheck(object(row) ?? {})),
    gaps: list(object(json.verdict)?.['checks'])
      .map((row) => parseCheck(object(row) ?? {}))
      .filter(
        ({ name, state }) =>
          dr.role === 'primary' &&
          ((name === 'keys' && state !== 'go') || (name === 'version' && state === 'stop')),
      ),
  };
}

function parseServing(json: Unchecked<ServingStatus>): Serving {
  return {
    isThis: json.this_cluster === true,
    name: text(json.cluster_name),
    id: text(json.cluster_id),
    apiAddress: text(json.api_address),
    clusterAddress: text(json.cluster_address),
    since: text(json.since) || undefined,
    lastHeard: text(json.last_heard) || undefined,
    secondsSinceHeard: number(json.seconds_since_heard),
    isSilent: json.silent === true,
  };
}

const NOT_TOLD: Serving = {
  isThis: false,
  name: '',
  id: '',
  apiAddress: '',
  clusterAddress: '',
  since: undefined,
  lastHeard: undefined,
  secondsSinceHeard: undefined,
  isSilent: false,
};

function servingFrom(dr: DrFacts): Serving | undefined {
  switch (dr.role) {
    case 'primary':
      return { ...NOT_TOLD, isThis: true };
    case 'fenced':
      return { ...NOT_TOLD, id: dr.fenced?.clusterId ?? '', since: dr.fenced?.promoted };
    case 'secondary':
    case 'syncing':
    case 'bootstrapping': {
      const primary = dr.primaries[0];
      if (primary === undefined || dr.primarySealed) return undefined;
      const { apiAddress, clusterAddress, lastHeartbeat } = primary;
      return { ...NOT_TOLD, apiAddress, clusterAddress, lastHeard: lastHeartbeat };
    }
    case 'replaced':
      return NOT_TOLD;
    default:
      return undefined;
  }
}

function parseProtection(json: Unchecked<ProtectionStatus>): Protection {
  return {
    isProtected: json.protected === true,
    known: number(json.known) ?? 0,
    connected: number(json.connected) ?? 0,
    unconfirmedRecords: number(json.unconfirmed_records),
  };
}

function protectionFrom(dr: DrFacts): Protection | undefined {
  if (dr.mode !== 'primary') return undefined;
  const connected = dr.secondaries.filter((row) => row.connected);
  const lags = connected.flatMap((row) =>
    row.state === 'stream' && row.lagRecords !== undefined ? [row.lagRecords] : [],
  );
  return {
    isProtected: dr.role === 'primary' && lags.length > 0,
    known: dr.knownSecondaries.length,
    connected: connected.length,
    unconfirmedRecords: lags.length === 0 ? undefined : Math.min(...lags),
  };
}

function parseIfPromoted(json: Unchecked<PromotionOutlook>): IfPromoted {
  const possible = text(json.possible);
  return {
    possible: possible === 'yes' || possible === 'force' ? possible : 'no',
    reason: text(json.reason),
    missingRecords: number(json.missing_records_at_least ?? json.missing_records),
    missingSeconds: number(json.missing_seconds),
    losesNothing: json.loses_nothing === true,
  };
}

function ifPromotedFrom(dr: DrFacts): IfPromoted | undefined {
  if (dr.mode !== 'secondary') return undefined;
  const order = dr.commands.find((row) => row.command === 'promote');
  const isForcible = dr.role === 'syncing' || dr.role === 'replaced';
  const isWhole = dr.primarySealed && dr.lagRecords === 0;
  return {
    possible: order === undefined || order.allowed ? 'yes' : isForcible ? 'force' : 'no',
    reason: order?.reason ?? '',
    // During a sync, the WAL index may count the writes of another branch.
    missingRecords: dr.role === 'syncing' ? undefined : dr.lagRecords,
    missingSeconds: dr.lagSeconds,
    losesNothing: isWhole && dr.role === 'secondary',
  };
}

function parseCheck(json: Unchecked<Check>): Check {
  const state = text(json.state);
  return {
    name: text(json.name),
    subject: text(json.subject),
    state: state === 'stop' || state === 'warn' ? state : 'go',
    reason: text(json.reason),
    remedy: text(json.remedy),
  };
}
