/**
 * The step of the build, and of a package's installation, that compiles `seedling-ctl` for the Node which
 * runs this file.
 */
import { errorText } from '../node/protocol/index.ts';
import { writeCaches } from './bundle-loader.ts';

try {
  writeCaches();
} catch (error) {
  console.error(
    `seedling-ctl will start more slowly, because its code cache cannot be written: ${errorText(error)}`,
  );
  process.exitCode = 1;
}
