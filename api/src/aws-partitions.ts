/** The partitions of AWS, each with its own accounts and host names. */

/** `iam` is the host of the one IAM endpoint below `domain`, and `iamRegion` the region that it is signed for. */
export type Partition = {
  readonly name: string;
  readonly domain: string;
  /** The domain of the endpoints that also have IPv6 addresses. */
  readonly dualStack: string;
  readonly iam?: string;
  readonly iamRegion: string;
};

const COMMERCIAL: Partition = {
  name: 'aws',
  domain: 'amazonaws.com',
  dualStack: 'api.aws',
  iam: 'iam',
  iamRegion: 'us-east-1',
};

/** The other partitions, each with the prefix of its region names. */
const PARTITIONS: readonly (readonly [string, Partition])[] = [
  [
    'cn-',
    {
      name: 'aws-cn',
      domain: 'amazonaws.com.cn',
      dualStack: 'api.amazonwebservices.com.cn',
      iamRegion: 'cn-north-1',
    },
  ],
  [
    'us-gov-',
    {
      name: 'aws-us-gov',
      domain: 'amazonaws.com',
      dualStack: 'api.aws',
      iam: 'iam.us-gov',
      iamRegion: 'us-gov-west-1',
    },
  ],
  [
    'eusc-',
    {
      name: 'aws-eusc',
      domain: 'amazonaws.eu',
      dualStack: 'api.amazonwebservices.eu',
      iamRegion: 'eusc-de-east-1',
    },
  ],
  [
    'us-iso-',
    { name: 'aws-iso', domain: 'c2s.ic.gov', dualStack: 'api.aws.ic.gov', iamRegion: 'us-iso-east-1' },
  ],
  [
    'us-isob-',
    { name: 'aws-iso-b', domain: 'sc2s.sgov.gov', dualStack: 'api.aws.scloud', iamRegion: 'us-isob-east-1' },
  ],
  [
    'us-isof-',
    {
      name: 'aws-iso-f',
      domain: 'csp.hci.ic.gov',
      dualStack: 'api.aws.hci.ic.gov',
      iamRegion: 'us-isof-south-1',
    },
  ],
  [
    'eu-isoe-',
    {
      name: 'aws-iso-e',
      domain: 'cloud.adc-e.uk',
      dualStack: 'api.cloud-aws.adc-e.uk',
      iamRegion: 'eu-isoe-west-1',
    },
  ],
];

export function partitionOfRegion(region: string): Partition {
  return PARTITIONS.find(([prefix]) => region.startsWith(prefix))?.[1] ?? COMMERCIAL;
}

/** Returns the partition with this name, as it appears in an ARN. */
export function partitionNamed(name: string): Partition {
  return PARTITIONS.find(([, partition]) => partition.name === name)?.[1] ?? COMMERCIAL;
}
