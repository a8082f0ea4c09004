/**
 * Parses the parts of the DR status that assess the situation: which cluster serves now, what the loss of this one would cost
 * (`protection`), what a promotion would do, and the readiness checks. Pure.
 */
import type {
  PromotionOutlook,
  ProtectionStatus,
  ServingStatus,
  StatusFields,
} from '@holdfast/api/dr-status';
import type { Check } from '@holdfast/api/failover';
import { list, number, object, text, type Unchecked } from './json-fields.ts';

export type Serving = {
  readonly isThis: boolean;
  /** Empty when unknown, like the ID and the addresses. */
  readonly name: string;
  readonly id: string;
  readonly apiAddress: string;
  readonly clusterAddress: string;
  /** RFC 3339: when it was promoted. */
  readonly since: string | undefined;
  /** This cluster has no contact with it now. */
  readonly isSilent: boolean;
};

/** The predicted outcome of promoting this secondary now. */
export type IfPromoted = {
  readonly possible: 'yes' | 'force' | 'no';
  readonly reason: string;
  readonly missingRecords: number | undefined;
  readonly missingSeconds: number | undefined;
  readonly losesNothing: boolean;
};

export type Situation = {
  /** Undefined when no cluster serves, or this one knows of none. */
  readonly serving: Serving | undefined;
  /** Only on a primary. */
  readonly protection: ProtectionStatus | undefined;
  /** Only on a secondary. */
  readonly ifPromoted: IfPromoted | undefined;
  readonly checks: readonly Check[];
};

export function situationOf(json: Unchecked<StatusFields>): Situation {
  const serving = object(json.serving);
  const promoted = object(json.if_promoted);
  return {
    serving: serving && parseServing(serving),
    ifPromoted: promoted && parseIfPromoted(promoted),
    // Every release that sends these fields sends complete objects, so the casts are safe.
    protection: object(json.protection) as ProtectionStatus | undefined,
    checks: list(json.checks) as readonly Check[],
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
    isSilent: json.silent === true,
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
