import { Redirect } from 'wouter';

export default function BackupsTask() {
  return <Redirect to="/backups/create" replace />;
}
