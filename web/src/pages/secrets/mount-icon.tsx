/**
 * The icon of a type of secrets engine or auth method. The icons are kept out of `mount-types.ts`, to keep the initial bundle
 * small.
 */
import {
  AppWindow,
  Archive,
  BookUser,
  Box,
  Braces,
  Clock,
  Cloud,
  Database,
  FileBadge,
  GitBranch,
  Globe,
  KeyRound,
  LockKeyhole,
  type LucideIcon,
  Settings,
  ShipWheel,
  SquareTerminal,
  Ticket,
  User,
  Users,
} from 'lucide-react';

const ICONS: ReadonlyMap<string, LucideIcon> = new Map(
  Object.entries({
    kv: KeyRound,
    database: Database,
    ldap: BookUser,
    openldap: BookUser,
    aws: Cloud,
    transit: LockKeyhole,
    ssh: SquareTerminal,
    totp: Clock,
    pki: FileBadge,
    userpass: User,
    oidc: Globe,
    github: GitBranch,
    jwt: Braces,
    approle: AppWindow,
    kubernetes: ShipWheel,
    cert: FileBadge,
    cubbyhole: Archive,
    identity: Users,
    system: Settings,
    token: Ticket,
  }),
);

export function MountIcon({ type }: { readonly type: string }) {
  const Icon = ICONS.get(type.replace(/-auth$/, '')) ?? Box;
  return <Icon />;
}
