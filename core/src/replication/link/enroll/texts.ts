/** Error messages of enrolment. Clients compare them, so they stay stable. */

export const ENROLL_TEXT = {
  missingId: 'missing required field: id',
  badId: 'invalid id: use letters, digits and "_", with "." and "-" inside, at most 128 characters',
  noSuchSecondary: (id: string) => `no secondary with id ${JSON.stringify(id)} is known`,
  duplicateId: (id: string) =>
    `a secondary with id ${JSON.stringify(id)} already exists; revoke it first or choose another id`,
  tooManySecondaries: (max: number) => `this primary already has ${max} secondaries; revoke one first`,
  badPublicKey: 'invalid secondary_public_key: it must come from secondary/generate-public-key',
  badToken: 'the secondary activation token could not be parsed',
  badClusterAddr: 'invalid cluster address: it must be host:port or https://host:port',
  badTtl: 'invalid ttl: it must be between 1 second and 30 days',
  missingToken: 'missing required field: token',
  noApiAddress:
    'the secondary activation token carries no API address of the primary; provide "primary_api_addr"',
  noPublicKey:
    'the secondary activation token was created for a public key that this cluster does not hold; generate a public key here and ask the primary for a new token',
  noClusterAddress:
    'the primary has no cluster address, so secondaries could not reach it; set cluster_addr in its configuration or provide "primary_cluster_addr" when enabling it',
  unwrapRefused: (status: number, reason: string) =>
    `1 error occurred:\n\t* error response unwrapping secondary token; status code is ${status}, message is "${status} ${reason}"\n\n`,
  unwrapFailed: (why: string) => `1 error occurred:\n\t* error unwrapping secondary token: ${why}\n\n`,
  unreachable: (why: string) =>
    `error fetching secondary bootstrap package: error authing for bootstrap: rpc error: code = Unavailable desc = ${why}; the activation token is used up, ask the primary for a new one`,
  refusedByPrimary: (why: string) =>
    `error fetching secondary bootstrap package: the primary refused: ${why}`,
  olderPrimary: (address: string) =>
    `${address} lacks the replication certificates of the last root key rotation; if it is the right primary, run update-primary with a new activation token`,
  outdatedNews:
    'a cluster without the present root key reports another primary, and is ignored; if that one serves clients, stop it',
  foreignRejoinToken: (mode: string) =>
    `the rejoin token is incomplete or belongs to another replication set; a new secondary needs a token from sys/replication/${mode}/primary/secondary-token`,
  otherMode: (mode: string) =>
    `the secondary activation token is for another type of replication; ask for one at sys/replication/${mode}/primary/secondary-token`,
} as const;
