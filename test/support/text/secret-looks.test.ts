/** Which params are probably secrets. */
import { describe, expect, it } from 'vitest';
import { secretIn } from '../../../src/support/text/index.ts';

describe('a param', () => {
  it.each([
    ['smtp-password', 'hunter2', 'a secret, by its name smtp-password'],
    ['dbPassword', 'x', 'a secret, by its name dbPassword'],
    ['API-TOKEN', 'abc', 'a secret, by its name API-TOKEN'],
    ['api-key', '', 'a secret, by its name api-key'],
    ['s3-secret-key-2', 'abc', 'a secret, by its name s3-secret-key-2'],
    ...[
      'PGPASSWORD',
      'APP_KEY',
      'SECRET_KEY_BASE',
      'WIFI_PSK',
      'DB_PASSWORD_REPLICA',
      'API_TOKEN_GITHUB',
      'ADMINPASS',
      'API_KEY_MAPS',
      'ROOTPW',
      'API_KEYS',
      'DB_PASSWORDS',
      'host1-key',
      'cache-2-key',
      's3object-key',
    ].map((name) => [name, 'x', `a secret, by its name ${name}`]),
    ...[
      'Authorization: Bearer tR7vq2Lm9x',
      '{"Authorization": "Basic c2hvcDp0Ujd2"}',
      'Bearer tR7vq2Lm9x',
      "'Authorization' => 'Bearer 12|tR7vq2Lm9x'",
      'curl -u user:password https://example.org',
      "curl -fsS https://example.org/?a=1&b=2 --user 'shop:tR7vq2'",
    ].map((value) => ['hook', value, 'the credentials of a request']),
    ['link', 'https://example.org/?token={token}&password=hunter2', 'a password'],
    ['odbc', 'Server=db;Pwd={hunter};', 'a password'],
    ['db-password', '4.50', 'a secret, by its name db-password'],
    ['shop-env', 'PORT=80\nDB_PASSWORD=hunter2\n', 'a password'],
    ['compose', 'environment:\n  - DB_PASSWORD=hunter2\n', 'a password'],
    ['unit', '[Service]\nEnvironment="PGPASSWORD=hunter2"\n', 'a password'],
    ['users', JSON.stringify({ name: 'ana', password: 'a"long-one' }), 'a password'],
    ['PROXY_PASS', 'hunter2', 'a secret, by its name PROXY_PASS'],
    ['hosts', '{"proxy_pass":"http://app:hunter2@127.0.0.1"}', 'an address with a password in it'],
    ['tls', '-----BEGIN EC PRIVATE KEY-----\nMHc', 'a private key'],
    ['ssh', '-----BEGIN OPENSSH PRIVATE KEY-----\nb3Bl', 'a private key'],
    ['config', 'user: app\npassword: correct-horse\n', 'a password'],
    ['database', 'postgres://app:hunter2@db.example/app', 'an address with a password in it'],
    ...[
      'Uid=shop;Pwd=abc12',
      "Uid=shop; Pwd = 'two words'",
      'Uid=shop;Pwd={Xk29;fq}',
      'AccountName=shop;AccountKey=/Xk29fq+Lc4R==',
      'cache:6379,ssl=true,pwd=hunter2',
      '--url=https://rates.example/v1?api_key=%2BXk29fq',
      'https://id.example/#access_token=Xk29fq',
    ].map((value) => ['orders', value, 'a password']),
    ['orders', 'shop:hunter2@tcp(db:3306)/orders', 'an address with a password in it'],
    ['orders', '--dsn=shop:hunter2@/orders', 'an address with a password in it'],
    ['chat', 'https://hooks.slack.com/services/T0/B0/Xk29fq', 'the address of a webhook'],
    ['ci', `ghp_${'a1B2'.repeat(9)}`, 'an access token'],
  ])('%s = %j looks like a secret', (name, value, what) => {
    expect(secretIn(name, value)).toBe(what);
  });

  it.each([
    ['greeting', 'kia ora'],
    ['keyboard-layout', 'secretary: Ana, tokens: none'],
    ['compass', '10.20.0.53'],
    ['monkey', 'https://example.org/a:b@c'],
    ['password-length', '12'],
    ['token-url', 'https://id.example/token'],
    ['require-password', 'yes'],
    ['public-key', 'ssh-ed25519 AAAA'],
    ['tls-key', '/etc/ssl/site.key'],
    ['users', '{"name":"ana","ssh_key":"ecdsa-sha2-nistp256 AAAA"}'],
    ['users', '{"name":"ana","ssh_key":"sk-ssh-ed25519@openssh.com AAAA"}'],
    ['hosts', '{"name":"shop","proxy_pass":"http://127.0.0.1:8080"}'],
    ['sort-key', 'name'],
    ['authorized-keys', 'ana'],
    ['max-output-tokens', '4096'],
    ['cache-key-shop', 'name'],
    ['proxy-bypass', 'localhost'],
    ['password-reset-url-prod', 'https://id.example/reset'],
    ['salt-master', 'salt.example'],
    ['sshd', 'PasswordAuthentication=no\nPASSWORD_FILE=pw.txt'],
    ['ca-bundle', '-----BEGIN CERTIFICATE-----\nMIIB'],
    ['proxy', 'http://proxy.example:3128/a@b'],
    ['feed', 'https://example.org/v1?pageToken=CgoKCA&sort_key=name&api_key={api_key}'],
    ['options', '-Xmx1g -Dtls.key=/certs/site -Ddb.pwd=$DB_PWD'],
    ['orders', 'shop:@tcp(db:3306)/orders'],
    ['pg-password-encryption', 'scram-sha-256'],
    ['tls-key', 'certs/site.key'],
    ['deploy-key', '/keys/id_ed25519'],
    ['jwt-key', '-----BEGIN PUBLIC KEY-----\nMCowBQYDK2VwAyEA'],
    ['broker', 'amqp://app@mq.example:5672'],
    ['link', 'https://example.org/reset?token={token}'],
    ['link', 'https://example.org/?token={accessToken}&page=2'],
    ['link', 'https://example.org/?token={sessionId}&key={{key}}&secret=<secret>'],
    ['day-pass', '4.50'],
    ['day-pass', '4.5'],
    ['prices', 'day-pass=4.50\nweek-pass=20.00;single=2'],
    ['hook', 'curl -u shop:$PASSWORD -H "Authorization: Bearer {token}" https://example.org'],
    ['hook', 'curl -O https://example.org/a && docker run -u 1000:1000 shop'],
  ])('%s = %j does not', (name, value) => {
    expect(secretIn(name, value)).toBeNull();
  });

  it.each(['a.', 'a://', 'a://b:', 'eyJ0123456789-', 'curl -', '-----BEGIN A '])(
    'made of many %j is judged at once',
    (part) => {
      const value = part.repeat(60_000 / part.length);
      const before = process.cpuUsage();
      expect(secretIn('notes', value)).toBeNull();
      expect(process.cpuUsage(before).user / 1_000).toBeLessThan(2_000);
    },
  );
});
