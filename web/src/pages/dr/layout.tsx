export { ReplicationFrame as ReadinessLayout } from '../replication/frame.tsx';
