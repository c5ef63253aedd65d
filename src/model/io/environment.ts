/**
 * The environment variables that Quorate sets for every script, regardless of the login's own environment.
 *
 * @module
 */

/**
 * Shell text in front of every script, so that steps and checks find the same binaries. `sudo` replaces PATH with its
 * `secure_path`, which lacks /usr/local/bin on Red Hat's systems. LC_ALL keeps the messages that Quorate parses in
 * English.
 */
export const VARIABLES =
  'export LC_ALL=C PATH="${PATH:+$PATH:}/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"';

/**
 * Shell text in front of every script on a node: `VARIABLES`, a umask and TMPDIR.
 *
 * Under a login's umask of 027 or 077, the service's user could not enter the directories that a step creates. The
 * management node keeps the timer's umask of 077, so that the files which a step writes there stay private.
 *
 * Before 5.1, bash writes each here-document to a file in TMPDIR, and /tmp may be full. TMPDIR is not exported, because
 * the service's user cannot write to /run.
 */
export const ENVIRONMENT = `${VARIABLES}; umask 022; : "\${TMPDIR:=/run}"`;
