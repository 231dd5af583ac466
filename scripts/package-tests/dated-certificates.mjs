/** Makes certificates that began in the past, which `openssl x509` of Debian 12 cannot do. */

/**
 * The start of a command that signs a request for this time, as `date` reads it. @param {string} from @param
 * {string} to
 */
export const signing = (from, to) => `touch issued
  printf '%s\\n' database=issued unique_subject=no serial=serial new_certs_dir=. default_md=sha256 copy_extensions=copy \\
    policy=any '[any]' commonName=supplied >authority.cnf
  openssl ca -batch -notext -rand_serial -config authority.cnf -name default \\
    -startdate $(date -ud '${from}' +%y%m%d%H%M%SZ) -enddate $(date -ud '${to}' +%y%m%d%H%M%SZ)`;
