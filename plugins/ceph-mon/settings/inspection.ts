/**
 * Asks a running monitor for the settings that come from its host: from ceph.conf, flags or variables. All
 * other settings are stored in the cluster.
 *
 * @module
 */
import { askSettings, type EffectiveSettingsReader, quote, settingsOf } from "quorate";
import { type CephMonOptions, monitorOn } from "../options.ts";

/**
 * `config diff` has an object for each setting, with its value from each source: `"KEY": { "file": "1", "final": "1" }`.
 * This filter prints `KEY=FINAL_VALUE` if one of the sources is a file, a variable or the command line.
 */
const PRINT_HOST_SETTINGS = String.raw`perl -0777 -ne '
  while (/"(\w+)":\s*\{([^{}]*)\}/g) {
    my ($key, $sources) = ($1, $2);
    print "$key=$1\n" if $sources =~ /"(?:file|env|cmdline)":/ && $sources =~ /"final":\s*"?(.*?)"?\s*$/m;
  }'`;

/** A monitor that has a store does not use these settings. */
const IGNORED = /^mon_(host|initial_members)$/;

export const monitorEffective = (options: CephMonOptions): EffectiveSettingsReader => ({
  ask(node) {
    const readDiff = `ceph_socket ${quote(monitorOn(node, options))} 'config diff'`;
    // Capture the output in a variable first, because a pipe would hide a failure of the query.
    return askSettings(
      "running",
      `ceph_diff=$(${readDiff}) && printf '%s\\n' "$ceph_diff" | ${PRINT_HOST_SETTINGS}`,
    );
  },
  read: ({ running }) => settingsOf(running, IGNORED),
});
