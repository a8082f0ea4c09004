/** The program of the thread that talks to the databases of secrets engines. */
import { linkOperations } from '../outside/databases/links.ts';
import { serve } from './serve.ts';

serve(linkOperations);
