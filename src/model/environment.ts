/**
 * The environment of every script, whatever the login on its host sets.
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
 * The same for a node. Under a login's umask of 027 or 077 the user of a service could not enter the folders that a step
 * makes. The management node has no such folders: there the umask of the timer, 077, keeps what a step writes secret.
 *
 * Before 5.1, bash writes each here-document to a file in TMPDIR, and /tmp may be full. The variable is not exported, because the
 * user of a service cannot write to /run.
 */
export const ENVIRONMENT = `${VARIABLES}; umask 022; : "\${TMPDIR:=/run}"`;
