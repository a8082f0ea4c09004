/** The messages that clients of a performance secondary see about forwarding. */

export const FORWARDING_TEXT = {
  primaryOnly: 'this operation is not available on a performance secondary; send it to the primary',
  notForwardable: 'the performance primary does not serve this operation for a secondary',
  notReplicated:
    'the request names a mount or device of the performance primary that is not replicated to this secondary',
  notPrimary: 'the cluster that this secondary follows is no longer the primary. The request did nothing',
  mountChanged:
    'the mount at this path has changed on the performance primary. The request did nothing: try again',
  interrupted:
    'the performance primary has carried out the request, but this node was sealed or changed its role before it could respond',
  notArrived:
    'The performance primary has carried out the request, but its result has not reached this secondary yet. Until it has, reads of this mount with this token get status 412.',
  // Vault's text. Its Go client retries on the status.
  ownWritePending: 'required index state not present',
} as const;
