import { Redirect } from 'wouter';

export default function DrillTask() {
  return <Redirect to="/dr/drills" replace />;
}
