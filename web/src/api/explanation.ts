/**
 * Explains a failed request: what it means, what to do, and where the manual says more. Pure. A rule must match the HTTP status
 * as well as the message, because a message may quote a user's input or the error of another server.
 */
import type { RunbookSection } from '@holdfast/api/manual';
import { deniedText } from './denied.ts';
import type { ServerError } from './server-error.ts';

/** A section of the runbook, or another page of the manual. */
export type Topic =
  { readonly runbook: RunbookSection } | { readonly page: string; readonly anchor?: string };

export type Explanation = {
  readonly text: string;
  readonly topic: Topic;
  /** The request may have taken effect. */
  readonly isInDoubt: boolean;
};

type Rule = readonly [statuses: readonly number[], words: RegExp, topic: Topic, text: string];

const ANY = /^/;
const FAILING: Topic = { runbook: 'requests-fail' };
const DENIED: Topic = { runbook: 'permission-is-denied' };
const ERRORS: Topic = { page: 'errors' };
const IN_DOUBT = 'If you were making a change, it may have been applied: check before you repeat it.';

/** The first matching rule applies. */
const RULES: readonly Rule[] = [
  [
    [0],
    ANY,
    { runbook: 'a-node-is-down' },
    `The server is not responding. Check your connection, or open another node. ${IN_DOUBT}`,
  ],
  [[502, 504], ANY, FAILING, `The request timed out or was interrupted. ${IN_DOUBT}`],
  [
    [503],
    /^Vault is sealed/,
    { runbook: 'a-server-is-sealed' },
    'This node is sealed. Unseal it, or open another node.',
  ],
  [
    [400],
    /^path disabled in replication DR secondary/,
    { runbook: 'the-primary-is-down' },
    'This cluster is a DR secondary, which serves no clients. Use the primary. Fail over only if the primary is lost.',
  ],
  [
    [400, 503],
    /^this cluster is fenced: it was restored/,
    { runbook: 'requests-fail' },
    'This cluster is a restored copy, and its original still serves. Use the original. To rehearse here, disable replication on the copy.',
  ],
  [
    [400, 503],
    /^this cluster is fenced/,
    { runbook: 'the-old-primary-is-back' },
    'This cluster has stopped serving to avoid split brain. Find the current primary, and rejoin this cluster to it.',
  ],
  [
    [503],
    /^local node not active|^the cluster has no quorum/,
    { runbook: 'a-cluster-has-lost-its-quorum' },
    'The cluster has no active node. Try again in a few seconds. If this lasts, start and unseal the missing nodes.',
  ],
  [
    [503],
    /^the write lease/,
    FAILING,
    'The primary has stopped writing, because it cannot rule out a failover. Check whether a DR secondary took over. If none did, reconnect them.',
  ],
  [
    [500],
    /read-only until the disk/,
    { runbook: 'a-disk-is-full' },
    'The disk of the server is full or failing. Free space on it, and writes resume without a restart.',
  ],
  [
    [500],
    /^internal error: no (?:audit device|record)/,
    FAILING,
    `The server cannot write its audit log, so every request fails. Free space for the log, or repair its collector. ${IN_DOUBT}`,
  ],
  [
    [500],
    /stored data is damaged/,
    { runbook: 'data-corruption' },
    'The request met damaged data. The server repairs it if an intact copy exists, so try again shortly.',
  ],
  [
    [429],
    /lease count quota/,
    { page: 'quotas' },
    'A quota allows no more leases here. Revoke unused ones, or have the quota raised.',
  ],
  [[429], ANY, { page: 'quotas' }, 'There are too many requests. Wait a moment, and try again.'],
  [
    [413],
    ANY,
    { page: 'limits' },
    'The request exceeds a size limit. Send less at once, or have the limit raised.',
  ],
  [[401, 403], ANY, DENIED, 'Access was refused. Check your credentials and their policies.'],
  [[404], ANY, ERRORS, 'Nothing exists at this path. Check the name and the namespace.'],
  [
    [408, 412, 503],
    ANY,
    FAILING,
    'The server cannot do this at the moment. Try again. If this lasts, check the status of the cluster.',
  ],
];

/** Explains an error. `loggedIn` means that the request used the session's token, not one that the user typed. */
export function explain(error: ServerError, loggedIn: boolean): Explanation {
  const [, , topic, text] =
    RULES.find(([statuses, words]) => statuses.includes(error.status) && words.test(error.message)) ??
    defaultRule(error);
  // Even a 500 with a known cause can follow the commit, for example when the response cannot be audited.
  const isInDoubt = error.status === 500 || text.endsWith(IN_DOUBT);
  return { topic, text: error.advice ?? deniedText(error, loggedIn) ?? text, isInDoubt };
}

function defaultRule({ status }: ServerError): Rule {
  return status < 500
    ? [
        [status],
        ANY,
        ERRORS,
        'The server did not accept the request. Correct the cause below, and try again.',
      ]
    : [
        [status],
        ANY,
        FAILING,
        `The request failed on the server. Look for the cause below, or in the server log. ${IN_DOUBT}`,
      ];
}
