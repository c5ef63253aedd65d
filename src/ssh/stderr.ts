/**
 * What `ssh` or a ProxyCommand printed, as lines that may explain a failure.
 *
 * @module
 */

/**
 * OpenSSH 10.1 and later print three lines that start with `** ` for each server without a post-quantum key exchange
 * (`warn_nonpq_kex` in sshconnect.c). They are never the reason for a failure.
 */
const NOISE = /^(?:$|@+$|\*\* )/;

/** The lines without control characters, frames and warnings about the key exchange. */
export const stderrLines = (text: string): readonly string[] =>
  text.split(/[\r\n]+/).map((line) => line.replace(/\p{Cc}+/gu, " ").trim())
    .filter((line) => !NOISE.test(line));
