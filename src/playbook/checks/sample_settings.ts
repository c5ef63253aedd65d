/**
 * Recognizes the sample file of a package or an archive, while it has never been used. Its data directory and its
 * addresses describe no member, so a join may replace them. `quorate_write` keeps a copy of the file.
 *
 * An unused sample points to no data that a join could hide.
 *
 * @module
 */
import type { Asks } from "../contract/plugin.ts";
import { isAnyAddress, isLoopbackAddress } from "../formats/ip_address.ts";

/**
 * The line of a node check that tests whether a file of settings is unused. `file` and `directories` are shell text: the
 * path of the file, and a word for each data directory that it names.
 */
export const askUnusedSample = (file: string, directories: string): string =>
  `[ -n "$pid" ] || ask unused-sample 0 quorate_is_unused_sample "$process" ${file} ${directories}\n`;

/**
 * Whether that file is an unused sample: no process uses it, its data directories hold nothing and are on no missing
 * mount, and it names no host but localhost. `hosts` are the hosts in its addresses, without ports.
 */
export const isUnusedSample = (asks: Asks, hosts: readonly string[]): boolean =>
  asks["unused-sample"]?.code === 0 &&
  hosts.every((host) => isAnyAddress(host) || isLoopbackAddress(host));
