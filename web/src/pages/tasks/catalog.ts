/** The guided tasks, in the order in which they are offered. Pure. */
import {
  Archive,
  ArchiveRestore,
  Database,
  FileBadge,
  Globe,
  KeyRound,
  type LucideIcon,
  ServerCog,
  Siren,
} from 'lucide-react';
import { type Area, mounting } from '../../api/reach.ts';
import { GRANTING_LOGINS } from '../../navigation.ts';

export type Task = {
  readonly to: string;
  readonly title: string;
  readonly text: string;
  readonly icon: LucideIcon;
  /** It manages the whole cluster, so no other namespace has it. */
  readonly rootOnly?: true;
  /** Only for tokens that reach one of these; for all when absent. */
  readonly needs?: readonly Area[];
};

const MOUNTING = mounting('mounts');

export const TASKS: readonly Task[] = [
  {
    to: '/tasks/application',
    title: 'Give an application a login',
    text: 'An AppRole login with a policy for its own secrets.',
    icon: KeyRound,
    needs: [GRANTING_LOGINS],
  },
  {
    to: '/tasks/certificate',
    title: 'Set up a CA and issue a certificate',
    text: 'A root CA, a role for your domain and the first TLS certificate.',
    icon: FileBadge,
    needs: [MOUNTING],
  },
  {
    to: '/tasks/database',
    title: 'Connect a database',
    text: 'Short-lived credentials for PostgreSQL, MySQL or Redis.',
    icon: Database,
    needs: [MOUNTING],
  },
  {
    to: '/tasks/dr-secondary',
    title: 'Add a DR secondary',
    text: 'A second cluster that can take over when this one fails.',
    icon: ServerCog,
    rootOnly: true,
    needs: [{ path: 'sys/replication/dr/primary/', change: true }],
  },
  {
    to: '/tasks/region',
    title: 'Add a region',
    text: 'A performance secondary, with a filter for the mounts that it receives.',
    icon: Globe,
    rootOnly: true,
    needs: [{ path: 'sys/replication/performance/primary/', change: true }],
  },
  {
    to: '/tasks/backups',
    title: 'Schedule backups',
    text: 'Regular backups, verified by a restore test.',
    icon: Archive,
    rootOnly: true,
    needs: [{ path: 'sys/replication/dr/backup/', change: true }],
  },
  {
    to: '/secrets/recover',
    title: 'Recover a deleted secret or mount',
    text: 'One item from a backup, as of any second, while the cluster serves.',
    icon: ArchiveRestore,
    rootOnly: true,
    needs: [{ path: 'sys/recovery/' }],
  },
  {
    to: '/tasks/drill',
    title: 'Run a drill',
    text: 'Rehearse a failover on a copy, without affecting production.',
    icon: Siren,
    rootOnly: true,
    needs: [{ path: 'sys/replication/dr/drill/', change: true }],
  },
];
