/** The CA certificates of a configuration. */

import { certificatesPem } from '@holdfast/api/pem';
import type { Slot } from '../../../base/memory.ts';
import type { MountInstance } from '../../../model/logical/instance.ts';

/** Caches certificates by their PEM text: every login needs them, and parsing a whole bundle takes some ms. */
const KNOWN: Slot<Map<string, string | undefined>> = { create: () => new Map() };
const KNOWN_MAX = 100;

/** The certificates in `text` for a TLS client; undefined when there is none. */
export function certificatesIn(instance: MountInstance, text: string): string | undefined {
  const known = instance.memory(KNOWN);
  if (known.has(text)) return known.get(text);
  const certificates = certificatesPem(text) || undefined;
  if (known.size >= KNOWN_MAX) known.clear();
  known.set(text, certificates);
  return certificates;
}
