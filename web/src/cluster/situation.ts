/** The cluster that serves now, what the loss of this one would cost, and what a promotion would do, as the server reports it. Pure. */
import type {
  PromotionOutlook,
  ProtectionStatus,
  ServingStatus,
  StatusFields,
} from '@holdfast/api/dr-status';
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
};

export function situationOf(json: Unchecked<StatusFields>): Situation {
  const serving = object(json.serving);
  const protection = object(json.protection);
  const promoted = object(json.if_promoted);
  return {
    serving: serving && parseServing(serving),
    protection: protection && parseProtection(protection),
    ifPromoted: promoted && parseIfPromoted(promoted),
    checks: list(json.checks).map((row) => parseCheck(object(row) ?? {})),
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

function parseProtection(json: Unchecked<ProtectionStatus>): Protection {
  return {
    isProtected: json.protected === true,
    known: number(json.known) ?? 0,
    connected: number(json.connected) ?? 0,
    unconfirmedRecords: number(json.unconfirmed_records),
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
