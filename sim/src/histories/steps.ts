/**
 * The steps of a history, and their text. Paths are relative to the history's home namespace, and those of mounts and namespaces
 * end in a slash.
 */

export type EngineType = 'kv' | 'kv-v2' | 'transit' | 'totp' | 'pki';
export type AuthType = 'userpass' | 'approle';
export type MountType = EngineType | AuthType;

/** A policy rule for `prefix*`. It grants read and update, or denies. */
export type Rule = { readonly prefix: string; readonly isDeny: boolean };

type InMount = { readonly mount: string; readonly name: string };
type InNamespace = { readonly namespace: string; readonly name: string };

/** What an administrator does. An `id` is unique in the history, and names what the step creates. */
export type Change =
  | { readonly kind: 'create-namespace'; readonly id: number; readonly namespace: string }
  | { readonly kind: 'delete-namespace' | 'lock' | 'unlock'; readonly namespace: string }
  | { readonly kind: 'enable'; readonly id: number; readonly mount: string; readonly type: MountType }
  | { readonly kind: 'disable'; readonly mount: string }
  | { readonly kind: 'move'; readonly mount: string; readonly to: string }
  /** A secret, a key or its next version, or a CA. */
  | ({ readonly kind: 'write'; readonly id: number } & InMount)
  /** A user or role, with a new password or secret ID. */
  | ({ readonly kind: 'write-login'; readonly id: number; readonly policies: readonly string[] } & InMount)
  | ({ readonly kind: 'set-policies'; readonly policies: readonly string[] } & InMount)
  | ({ readonly kind: 'destroy-secret-id'; readonly id: number } & InMount)
  | ({ readonly kind: 'delete' } & InMount)
  | ({ readonly kind: 'write-policy'; readonly rules: readonly Rule[] } & InNamespace)
  | ({ readonly kind: 'delete-policy' } & InNamespace)
  | {
      readonly kind: 'create-token';
      readonly id: number;
      readonly namespace: string;
      readonly policies: readonly string[];
      /** Only a token with an entity can be in a group. */
      readonly hasEntity?: true;
    }
  | { readonly kind: 'revoke-token'; readonly id: number }
  /** A namespace has at most one group. Its members are named by their tokens. */
  | {
      readonly kind: 'write-group';
      readonly namespace: string;
      readonly members: readonly number[];
      readonly policies: readonly string[];
    }
  | { readonly kind: 'delete-group'; readonly namespace: string };

/** What happens to the whole cluster. The writes between `diverge` and `fail-over` or `restore` are lost. */
export type Event =
  | { readonly kind: 'snapshot'; readonly id: number }
  /** Unloads the previous one. */
  | { readonly kind: 'load'; readonly id: number }
  | { readonly kind: 'rotate-barrier' }
  | { readonly kind: 'diverge'; readonly by: 'fail-over' | 'restore' }
  | { readonly kind: 'fail-over' | 'rejoin' }
  | { readonly kind: 'restore'; readonly revivesCredentials?: true }
  /** These follow the repairs. `restore-again` returns to `diverge`. */
  | { readonly kind: 'drop' | 'restore-again' };

export type Target =
  | { readonly kind: 'namespace'; readonly namespace: string }
  | { readonly kind: 'mount'; readonly mount: string }
  | ({ readonly kind: 'item'; readonly type: MountType } & InMount)
  | ({ readonly kind: 'policy' } & InNamespace);

/** What the on-call token does. No change follows a repair. */
export type Repair =
  | { readonly kind: 'put-back-all' | 'put-back-conflicts' }
  /** About half of the listed paths, which `salt` chooses. */
  | { readonly kind: 'put-back-paths'; readonly salt: number }
  | { readonly kind: 'put-back-prefix'; readonly prefix: string }
  | {
      readonly kind: 'recover';
      readonly snapshot: number;
      readonly target: Target;
      readonly overwrites: boolean;
    };

export type Step = Change | Event | Repair;

export type History = {
  readonly seed: number;
  /** The namespace that holds all of it, or '' for the root namespace. */
  readonly home: string;
  readonly steps: readonly Step[];
};

export const HOME_PREFIX = /^home-\d+\//;

const EVENTS: readonly Step['kind'][] = [
  'snapshot',
  'load',
  'rotate-barrier',
  'diverge',
  'fail-over',
  'restore',
  'rejoin',
  'drop',
  'restore-again',
];
const CLUSTER_REPAIRS: readonly Step['kind'][] = ['put-back-all', 'put-back-conflicts', 'put-back-paths'];

export function isEvent(step: Step): step is Event {
  return EVENTS.includes(step.kind);
}

export function isRepair(step: Step): step is Repair {
  return CLUSTER_REPAIRS.includes(step.kind) || step.kind === 'put-back-prefix' || step.kind === 'recover';
}

/** Whether it acts on every history of the cluster. */
export function isShared(step: Step): boolean {
  return isEvent(step) || CLUSTER_REPAIRS.includes(step.kind);
}

export function isAuth(type: MountType): type is AuthType {
  return type === 'userpass' || type === 'approle';
}

/** The namespace of a mount or of a namespace, and the rest of its path. */
export function split(path: string): readonly [namespace: string, rest: string] {
  const at = path.search(/(?:auth\/)?[^/]+\/$/);
  return [path.slice(0, at), path.slice(at)];
}

export function textOf(step: Step): string {
  switch (step.kind) {
    case 'create-namespace':
      return `create namespace ${step.namespace} (#${step.id})`;
    case 'delete-namespace':
      return `delete namespace ${step.namespace}`;
    case 'lock':
    case 'unlock':
      return `${step.kind} namespace ${step.namespace}`;
    case 'enable':
      return `enable ${step.type} at ${step.mount}`;
    case 'disable':
      return `disable ${step.mount}`;
    case 'move':
      return `move ${step.mount} to ${step.to}`;
    case 'write':
      return `write ${step.name} in ${step.mount} (#${step.id})`;
    case 'write-login':
      return `write login ${step.name} in ${step.mount} with policies ${step.policies} and a new credential (#${step.id})`;
    case 'set-policies':
      return `set the policies of ${step.name} in ${step.mount} to ${step.policies}`;
    case 'destroy-secret-id':
      return `destroy secret ID #${step.id} of ${step.name} in ${step.mount}`;
    case 'delete':
      return `delete ${step.name} in ${step.mount}`;
    case 'write-policy': {
      const rules = step.rules.map(({ prefix, isDeny }) => `${isDeny ? 'deny' : 'allow'} ${prefix}*`);
      return `write policy ${step.namespace}${step.name}: ${rules.join(', ')}`;
    }
    case 'delete-policy':
      return `delete policy ${step.namespace}${step.name}`;
    case 'create-token':
      return `create a token${step.hasEntity ? ' with an entity' : ''} in ${step.namespace || 'the home namespace'} with policies ${step.policies} (#${step.id})`;
    case 'revoke-token':
      return `revoke token #${step.id}`;
    case 'write-group':
      return `write group ${step.namespace}team with policies ${step.policies} and members ${step.members.map((id) => `#${id}`)}`;
    case 'delete-group':
      return `delete group ${step.namespace}team`;
    case 'snapshot':
      return `-- snapshot ${step.id}`;
    case 'load':
      return `-- load snapshot ${step.id}`;
    case 'rotate-barrier':
      return '-- rotate the barrier key';
    case 'diverge':
      return step.by === 'restore' ? '-- the restore point' : '-- the DR secondary is cut off';
    case 'fail-over':
      return '-- fail over';
    case 'restore':
      return step.revivesCredentials ? '-- restore, and revive the credentials' : '-- restore';
    case 'rejoin':
      return '-- the former primary rejoins';
    case 'drop':
      return '-- on-call tries to drop the stranded set';
    case 'restore-again':
      return '-- restore to where the histories diverged';
    case 'put-back-all':
      return 'on-call: put-back -all';
    case 'put-back-conflicts':
      return 'on-call: put-back -cas, for each conflict';
    case 'put-back-paths':
      return 'on-call: put-back, with some paths';
    case 'put-back-prefix':
      return `on-call: put-back -all -prefix=${step.prefix}`;
    case 'recover':
      return `on-call: recover ${step.overwrites ? '-overwrite ' : ''}${textOfTarget(step.target)} from snapshot ${step.snapshot}`;
  }
}

function textOfTarget(target: Target): string {
  if (target.kind === 'item') return `${target.name} in ${target.mount}`;
  if (target.kind === 'policy') return `policy ${target.namespace}${target.name}`;
  return target.kind === 'mount' ? `mount ${target.mount}` : `namespace ${target.namespace}`;
}
