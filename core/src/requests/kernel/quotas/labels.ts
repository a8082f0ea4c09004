import type { Labels } from '../../../base/env.ts';
import { type Namespace, namespaceLabel } from '../../../base/namespace.ts';
import type { Quota } from '../../../model/mounts/quotas.ts';

/** Returns the labels of a quota's metrics. The number of series is limited, so no tenant may choose the value of a label. */
export function quotaLabels(owner: Namespace | undefined, { name }: Quota): Labels {
  return owner === undefined ? { name } : { namespace: namespaceLabel(owner) };
}
