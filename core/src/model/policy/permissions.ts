/** The permissions of a policy path, how they merge across policies, and the check of a request against them. */
import type { StepMeter } from '../../base/step-meter.ts';
import { lowerLimit } from '../../base/time.ts';
import type { AccessRequest, Capability } from './acl.ts';
import {
  namesPermitted,
  type ParameterConstraints,
  type ParameterValues,
  plainParameters,
  valuesPermitted,
} from './parameters.ts';

export type Permissions = ParameterConstraints & {
  /** If it contains `deny`, it contains nothing else. */
  readonly capabilities: ReadonlySet<Capability>;
  /** `subscribe_event_types`. */
  readonly eventTypes: readonly string[];
  /** 0 sets no bound. */
  readonly minWrappingTtlMs: number;
  readonly maxWrappingTtlMs: number;
};

const NAME_STEPS = 4;

export const DENY: Permissions = {
  capabilities: new Set(['deny']),
  allowedParameters: undefined,
  deniedParameters: undefined,
  requiredParameters: [],
  eventTypes: [],
  minWrappingTtlMs: 0,
  maxWrappingTtlMs: 0,
};

/**
 * The sum of two rules for one path, as Vault documents it: a denial wins over all; capabilities add up; value
 * lists add up, an empty one (any value) winning; of two bounds of the wrapping TTL the smaller one holds.
 */
export function mergePermissions(a: Permissions, b: Permissions, spend: StepMeter): Permissions {
  if (a.capabilities.has('deny') || b.capabilities.has('deny')) return DENY;
  if (a === b && !limitsParameters(a)) return a;
  spend(mergeSteps(a) + mergeSteps(b));
  return {
    capabilities: a.capabilities.union(b.capabilities),
    allowedParameters: mergeParameters(a.allowedParameters, b.allowedParameters),
    deniedParameters: mergeParameters(a.deniedParameters, b.deniedParameters),
    requiredParameters: [...new Set([...a.requiredParameters, ...b.requiredParameters])],
    eventTypes: b.eventTypes.length === 0 ? a.eventTypes : [...new Set([...a.eventTypes, ...b.eventTypes])],
    minWrappingTtlMs: lowerLimit(a.minWrappingTtlMs, b.minWrappingTtlMs),
    maxWrappingTtlMs: lowerLimit(a.maxWrappingTtlMs, b.maxWrappingTtlMs),
  };
}

/** The cost of copying the constraints. A name goes into a hash table, and a value only into a list. */
function mergeSteps({
  allowedParameters,
  deniedParameters,
  requiredParameters,
  eventTypes,
}: Permissions): number {
  let steps = NAME_STEPS * (requiredParameters.length + eventTypes.length);
  for (const lists of [allowedParameters, deniedParameters])
    for (const values of lists?.values() ?? []) steps += NAME_STEPS + (values.length >> 2);
  return steps;
}

function mergeParameters(
  a: ParameterValues | undefined,
  b: ParameterValues | undefined,
): ParameterValues | undefined {
  if (a === undefined || b === undefined) return a ?? b;
  const merged = new Map(a);
  for (const [name, values] of b) {
    const before = merged.get(name);
    merged.set(
      name,
      before === undefined ? values : before.length && values.length ? [...before, ...values] : [],
    );
  }
  return merged;
}

export function limitsParameters(constraints: ParameterConstraints): boolean {
  const { allowedParameters, deniedParameters, requiredParameters } = constraints;
  return allowedParameters !== undefined || deniedParameters !== undefined || requiredParameters.length > 0;
}

export function onlyHasCapabilities(permissions: Permissions): boolean {
  const { eventTypes, minWrappingTtlMs, maxWrappingTtlMs } = permissions;
  return !limitsParameters(permissions) && eventTypes.length + minWrappingTtlMs + maxWrappingTtlMs === 0;
}

export function isListing(operation: AccessRequest['operation']): boolean {
  return operation === 'list' || operation === 'scan';
}

/** Whether the request is within these permissions. */
export function permits(permissions: Permissions, request: AccessRequest, spend: StepMeter): boolean {
  const { operation, wrapTtlMs } = request;
  if (!permissions.capabilities.has(operation)) return false;
  const { minWrappingTtlMs: min, maxWrappingTtlMs: max } = permissions;
  if (max > 0 && (wrapTtlMs === undefined || wrapTtlMs > max)) return false;
  if (min > 0 && (wrapTtlMs === undefined || wrapTtlMs < min)) return false;
  if (!limitsParameters(permissions)) return true;
  const given = request.parameters?.() ?? plainParameters(request.body);
  // Vault checks no parameters of these operations. Here a constraint applies to the parameters that it names.
  return operation === 'delete' || isListing(operation) || operation === 'recover'
    ? valuesPermitted(permissions, given, spend)
    : namesPermitted(permissions, given, spend) && valuesPermitted(permissions, given, spend);
}
