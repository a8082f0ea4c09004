/** The roles or static roles of an AWS engine. */
import { EntryList } from '../accounts/entry-list.tsx';
import { AWS } from './kinds.ts';

export default function Entries() {
  return <EntryList engine={AWS} />;
}
