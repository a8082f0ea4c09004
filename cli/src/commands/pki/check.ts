/** The types of a `pki health-check` check, and of its access to a PKI mount. */
import type { TreeMap } from '../../output/tree.ts';

/** The statuses of a finding, with Vault's status codes. */
export const STATUS_CODES = {
  not_applicable: 0,
  ok: 1,
  informational: 2,
  warning: 3,
  critical: 4,
  insufficient_permissions: 6,
} as const;

export type Status = keyof typeof STATUS_CODES;

export type Finding = readonly [status: Status, path: string, message: string];

/** The mount that a check examines. A path is relative to it, unless it begins with a slash. */
export type CheckContext = {
  readonly mount: string;
  read(path: string): Promise<TreeMap>;
  list(path: string, limit?: number): Promise<readonly string[]>;
  /** A setting of the check: a number, or a duration in ms. */
  limit(name: string): number;
  names(name: string): readonly string[];
};

export type Check = {
  readonly settings?: Readonly<Record<string, string | number | boolean | readonly string[]>>;
  /** Runs the check. It passes if it yields no finding. */
  run(context: CheckContext): AsyncGenerator<Finding>;
};

/**
 * Returns the most severe level (critical, warning or informational) whose threshold, the setting `<prefix>_<level>`, is
 * exceeded; otherwise `ok`.
 */
export function graded(
  { limit }: CheckContext,
  prefix: string,
  isExceeded: (limit: number) => boolean,
): Status {
  return (
    (['critical', 'warning', 'informational'] as const).find((level) =>
      isExceeded(limit(`${prefix}_${level}`)),
    ) ?? 'ok'
  );
}
