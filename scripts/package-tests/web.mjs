/** The parts of `test:packages -- web`. Each boots its own machines, so it can run alone. */
import { tryCertbot } from './web-certbot.mjs';
import { tryFailures } from './web-failures.mjs';
import { tryHttps } from './web-https.mjs';
import { tryFrameworks } from './web-php.mjs';
import { tryReleases } from './web-releases.mjs';

export const webPackages = [
  'nodejs',
  'gunicorn',
  'php-fpm',
  'postgresql',
  'rsync',
  'acl',
  'ca-certificates',
  'certbot',
  'pebble',
  'php-slim',
  'mariadb-server',
  'php',
  'wordpress',
  'wordpress-theme-twentytwentythree',
];
export const webModules = { web: ['express@4', 'knex@3.1', 'pg@8', 'ws@8'], express: ['express@4'] };

export const webParts = {
  'web-releases': tryReleases,
  'web-https': tryHttps,
  'web-certbot': tryCertbot,
  'web-php': tryFrameworks,
  'web-failures': tryFailures,
};
