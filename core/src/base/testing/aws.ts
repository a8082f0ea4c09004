/** One AWS account in memory, with the parts of IAM, STS and EC2 that mounts use. It checks keys, and not permissions. */
import {
  type AmbientAws,
  type Aws,
  type AwsCall,
  AwsFailure,
  type AwsFailureKind,
  type AwsKeys,
  type AwsParameters,
  type AwsResponse,
  type AwsRetries,
} from '../aws.ts';
import type { Clock } from '../env.ts';
import { fieldOf, itemsAt, textAt } from '../parsed.ts';

export const ACCOUNT_ID = '123456789012';

export type FakeUser = {
  readonly name: string;
  readonly id: string;
  readonly path: string;
  readonly createTime: number;
  readonly boundary: string;
  readonly keys: (AwsKeys & { readonly createTime: number })[];
  readonly tags: Map<string, string>;
  readonly inline: Map<string, string>;
  readonly attached: Set<string>;
  readonly groups: Set<string>;
};

/** `caller` is the ARN of whoever signed the call. */
type Action = (parameters: AwsParameters, caller: string) => AwsResponse;

export class FakeAws implements Aws {
  ambient?: AmbientAws;
  readonly users = new Map<string, FakeUser>();
  /** By name; each value is what IAM or EC2 returns for it. */
  readonly roles = new Map<string, object>();
  readonly instanceProfiles = new Map<string, object>();
  readonly instances = new Map<string, object>();
  readonly groups = new Map<
    string,
    { readonly inline: Record<string, string>; readonly attached: string[] }
  >();
  /** Every call that arrived. */
  readonly calls: AwsCall[] = [];
  /** Runs before each call. With `lost` the call has its effect and then fails; with another kind it has none. */
  intercept: (call: AwsCall) => AwsFailureKind | undefined | Promise<AwsFailureKind | undefined> = () =>
    undefined;
  readonly #clock: Pick<Clock, 'now'>;
  readonly #sessions = new Map<string, { readonly keys: AwsKeys; readonly arn: string }>();
  #serial = 0;

  constructor(clock: Pick<Clock, 'now'>) {
    this.#clock = clock;
  }

  /** Creates a user with one access key. */
  addUser(name: string): AwsKeys {
    this.actions['CreateUser']?.({ UserName: name }, '');
    return this.#addKey(this.#user({ UserName: name }));
  }

  /** The ARN that the keys belong to; undefined when AWS would refuse them. */
  ownerOf({ accessKeyId, secretAccessKey }: AwsKeys): string | undefined {
    const fits = (keys: AwsKeys) =>
      keys.accessKeyId === accessKeyId && keys.secretAccessKey === secretAccessKey;
    const user = [...this.users.values()].find(({ keys }) => keys.some(fits));
    const session = this.#sessions.get(accessKeyId);
    return user ? arnOf(user) : session && fits(session.keys) ? session.arn : undefined;
  }

  /** A retry strategy without backoff. */
  readonly retries = (retriesMax: number): AwsRetries => {
    let left = retriesMax < 0 ? 3 : retriesMax;
    return async ({ kind }) => kind !== 'refused' && kind !== 'denied' && left-- > 0;
  };

  async call(call: AwsCall): Promise<AwsResponse> {
    this.calls.push(call);
    const fault = await this.intercept(call);
    if (fault !== undefined && fault !== 'lost') throw new AwsFailure(fault, `the call was ${fault}`);
    const caller = this.ownerOf(call.keys);
    if (caller === undefined)
      throw new AwsFailure('denied', 'InvalidClientTokenId: unknown key', 'InvalidClientTokenId');
    const answer = (this.actions[call.action] ?? (() => refuse('InvalidAction')))(call.parameters, caller);
    if (fault === 'lost') throw new AwsFailure(fault, 'the answer was lost');
    return answer;
  }

  /** The handlers by action name. A test may add or replace one. */
  readonly actions: Record<string, Action> = {
    CreateUser: (given) => {
      const name = textAt(given, 'UserName');
      if (this.users.has(name)) refuse('EntityAlreadyExists');
      if (!/^[\w+=,.@-]{1,64}$/.test(name)) refuse('ValidationError');
      this.users.set(name, {
        ...{ name, id: this.#id('AIDA'), path: textAt(given, 'Path') || '/', createTime: this.#clock.now() },
        ...{ boundary: textAt(given, 'PermissionsBoundary'), keys: [], tags: new Map(tagsIn(given)) },
        ...{ inline: new Map(), attached: new Set(), groups: new Set() },
      });
      return { User: shown(this.#user(given)) };
    },
    GetUser: (given, caller) => ({ User: shown(this.#user(given, caller)) }),
    ListUsers: (given) => {
      const all = [...this.users.values()].filter(({ path }) => path.startsWith(textAt(given, 'PathPrefix')));
      const from = Number(textAt(given, 'Marker'));
      const to = from + Number(given['MaxItems'] ?? 100);
      const more = to < all.length && { IsTruncated: 'true', Marker: String(to) };
      return { Users: { member: all.slice(from, to).map(shown) }, ...more };
    },
    DeleteUser: (given) => {
      const { name, keys, inline, attached, groups } = this.#user(given);
      if (keys.length + inline.size + attached.size + groups.size > 0) refuse('DeleteConflict');
      return done(this.users.delete(name));
    },
    TagUser: (given) => {
      for (const [key, value] of tagsIn(given)) this.#user(given).tags.set(key, value);
      return {};
    },
    CreateAccessKey: (given, caller) => {
      const user = this.#user(given, caller);
      if (user.keys.length >= 2) refuse('LimitExceeded');
      const { accessKeyId: AccessKeyId, secretAccessKey: SecretAccessKey } = this.#addKey(user);
      const CreateDate = new Date(this.#clock.now()).toISOString();
      return { AccessKey: { UserName: user.name, AccessKeyId, SecretAccessKey, CreateDate } };
    },
    ListAccessKeys: (given, caller) => {
      const member = this.#user(given, caller).keys.map(({ accessKeyId, createTime }) => ({
        ...{ AccessKeyId: accessKeyId, Status: 'Active', CreateDate: new Date(createTime).toISOString() },
      }));
      return { AccessKeyMetadata: { member } };
    },
    DeleteAccessKey: (given, caller) => {
      const { keys } = this.#user(given, caller);
      const at = keys.findIndex(({ accessKeyId }) => accessKeyId === given['AccessKeyId']);
      return done(at >= 0 && keys.splice(at, 1));
    },
    PutUserPolicy: (given) =>
      done(this.#user(given).inline.set(textAt(given, 'PolicyName'), textAt(given, 'PolicyDocument'))),
    DeleteUserPolicy: (given) => done(this.#user(given).inline.delete(textAt(given, 'PolicyName'))),
    ListUserPolicies: (given) => ({ PolicyNames: { member: [...this.#user(given).inline.keys()] } }),
    AttachUserPolicy: (given) => done(this.#user(given).attached.add(textAt(given, 'PolicyArn'))),
    DetachUserPolicy: (given) => done(this.#user(given).attached.delete(textAt(given, 'PolicyArn'))),
    ListAttachedUserPolicies: (given) => attachedPolicies(this.#user(given).attached),
    AddUserToGroup: (given) =>
      done(this.#group(given) && this.#user(given).groups.add(textAt(given, 'GroupName'))),
    RemoveUserFromGroup: (given) => done(this.#user(given).groups.delete(textAt(given, 'GroupName'))),
    ListGroupsForUser: (given) => ({
      Groups: { member: [...this.#user(given).groups].map((GroupName) => ({ GroupName })) },
    }),
    ListAttachedGroupPolicies: (given) => attachedPolicies(this.#group(given).attached),
    ListGroupPolicies: (given) => ({ PolicyNames: { member: Object.keys(this.#group(given).inline) } }),
    GetGroupPolicy: (given) => ({
      PolicyDocument: encodeURIComponent(this.#group(given).inline[textAt(given, 'PolicyName')] ?? ''),
    }),
    GetRole: (given) => ({ Role: this.roles.get(textAt(given, 'RoleName')) ?? refuse('NoSuchEntity') }),
    GetInstanceProfile: (given) => ({
      InstanceProfile:
        this.instanceProfiles.get(textAt(given, 'InstanceProfileName')) ?? refuse('NoSuchEntity'),
    }),
    DescribeInstances: (given) => {
      const item = itemsAt(given, 'InstanceId').map(
        (id) => this.instances.get(String(id)) ?? refuse('InvalidInstanceID.NotFound'),
      );
      return { reservationSet: { item: { ownerId: ACCOUNT_ID, instancesSet: { item } } } };
    },
    GetCallerIdentity: (_given, Arn) => ({
      ...{ Arn, Account: Arn.split(':')[4] },
      UserId: this.users.get(Arn.split('/').at(-1) ?? '')?.id ?? 'AROA:session',
    }),
    AssumeRole: (given) => {
      const role = textAt(given, 'RoleArn')
        .replace(':iam:', ':sts:')
        .replace(/:role\/(?:.*\/)?/, ':assumed-role/');
      const Arn = `${role}/${textAt(given, 'RoleSessionName')}`;
      return { ...this.#session(given, Arn), AssumedRoleUser: { Arn } };
    },
    GetFederationToken: (given) =>
      this.#session(given, `arn:aws:sts::${ACCOUNT_ID}:federated-user/${textAt(given, 'Name')}`),
    GetSessionToken: (given, caller) => this.#session(given, caller),
  };

  #id(prefix: string): string {
    return `${prefix}${String(++this.#serial).padStart(16, '0')}`;
  }

  #addKey(user: FakeUser): AwsKeys {
    const keys = { accessKeyId: this.#id('AKIA'), secretAccessKey: this.#id('secret') };
    user.keys.push({ ...keys, createTime: this.#clock.now() });
    return keys;
  }

  #user(given: AwsParameters, caller = ''): FakeUser {
    return (
      this.users.get(textAt(given, 'UserName') || (caller.split('/').at(-1) ?? '')) ?? refuse('NoSuchEntity')
    );
  }

  #group(given: AwsParameters) {
    return this.groups.get(textAt(given, 'GroupName')) ?? refuse('NoSuchEntity', 'the group cannot be found');
  }

  #session(given: AwsParameters, arn: string): object {
    const seconds = Number(fieldOf(given, 'DurationSeconds') ?? 3600);
    if (seconds < 900) refuse('ValidationError');
    const [AccessKeyId, SecretAccessKey, SessionToken] = [
      this.#id('ASIA'),
      this.#id('secret'),
      this.#id('token'),
    ];
    this.#sessions.set(AccessKeyId, {
      keys: { accessKeyId: AccessKeyId, secretAccessKey: SecretAccessKey },
      arn,
    });
    const Expiration = new Date(this.#clock.now() + seconds * 1000).toISOString();
    return { Credentials: { AccessKeyId, SecretAccessKey, SessionToken, Expiration } };
  }
}

function arnOf({ path, name }: FakeUser): string {
  return `arn:aws:iam::${ACCOUNT_ID}:user${path}${name}`;
}

function shown(user: FakeUser): object {
  return {
    ...{ UserName: user.name, UserId: user.id, Path: user.path, Arn: arnOf(user) },
    CreateDate: new Date(user.createTime).toISOString(),
  };
}

function tagsIn(given: AwsParameters): (readonly [string, string])[] {
  return itemsAt(given, 'Tags').map((tag) => [textAt(tag, 'Key'), textAt(tag, 'Value')]);
}

function attachedPolicies(arns: Iterable<string>): AwsResponse {
  return { AttachedPolicies: { member: [...arns].map((PolicyArn) => ({ PolicyArn })) } };
}

/** The empty response of a change, if its subject existed. */
function done(wasThere: unknown): AwsResponse {
  return wasThere ? {} : refuse('NoSuchEntity');
}

export function refuse(code: string, reason = 'the call was refused'): never {
  throw new AwsFailure('refused', `${code}: ${reason}`, code);
}
