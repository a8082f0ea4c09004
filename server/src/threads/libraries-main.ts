/** The program of the library thread. */
import { directLibraries } from '../libraries/direct.ts';
import { serve } from './serve.ts';

serve(directLibraries);
