/** A fake monitor host without Ceph. The test supplies the output of Ceph's tools. */
import { cephMonShell } from "../../../plugins/ceph-mon/shell.ts";
import { nodeShell } from "../../../src/node/shell.ts";
import type { Host } from "../../unit/node/host.ts";

/** The stand-ins for Ceph's tools are in a private folder, so the caller runs them in place of the user ceph. */
const AS_CALLER = "quorate_set_user() { quorate_become=''; }";

export const run = (host: Host, text: string) =>
  host.sh(
    `${nodeShell.replaceAll("/var/lib/ceph", host.path("ceph"))}\n${
      cephMonShell.replaceAll("/etc/ceph", host.path("etc")).replaceAll("/var/lib/ceph", host.path("ceph"))
        .replaceAll("/run", host.path("run"))
    }\n${AS_CALLER}\n${text}\n`,
  );

/** Creates a fake monitor store, for which Ceph's store tool reports these numbers. */
export function store(host: Host, dir: string, numbers: Readonly<Record<string, bigint>>): string {
  host.write("run/none", "");
  host.write(`${dir}/store.db/CURRENT`, "MANIFEST-000001\n");
  for (const [key, value] of Object.entries(numbers)) {
    host.write(`${dir}/store.db/${key}`, new Uint8Array(new BigUint64Array([value]).buffer));
  }
  host.program(
    "ceph-kvstore-tool",
    `[ "$3" = get ] && [ ! -e "$2/broken" ] || { echo "Corruption: bad block" >&2; exit 1; }
[ -e "$2/$4-$5" ] || { echo "($4, $5) does not exist" >&2; exit 1; }
cp "$2/$4-$5" "$7"
`,
  );
  return host.path(dir);
}

/** Installs a fake `monmaptool` that prints a monitor map with this monitor. */
export const list = (host: Host, monitor: string) =>
  host.program(
    "monmaptool",
    `[ "$1" = --print ] || { echo "map already contains it" >&2; exit 1; }
cat <<'END'
fsid 9b346361-520e-44df-a74a-b98a27d6d72e
created 2026-12-23T16:11:10.262073+0000
0: [v2:10.0.0.11:3300/0,v1:10.0.0.11:6789/0] ${monitor}
END
`,
  );

/** The environment file with which Quorate overrides `mon_initial_members`, relative to the host's folder. */
export const overrideOf = (id: string): string => `units/ceph-mon@${id}.service.d/zz-quorate-join.env`;

/** Lets the fake systemd report that file for the monitor's unit, as the real one does once it has the drop-in. */
export const loadsOverride = (host: Host, id: string, more: Readonly<Record<string, string>> = {}) =>
  host.unit({
    LoadState: "loaded",
    EnvironmentFiles: `${host.path(overrideOf(id))} (ignore_errors=no)`,
    ...more,
  });

/** The answer of the monitor n2 to `mon_status`, in a map of three. The last one has an IPv6 address. */
export function monStatus(state: string, quorum: readonly number[]): string {
  const mons = ["10.0.0.11:3300", "10.0.0.12:3300", "[fd00::13]:3300"].map((addr, rank) => ({
    rank,
    name: `n${rank + 1}`,
    public_addrs: { addrvec: [{ type: "v2", addr, nonce: 0 }] },
  }));
  return JSON.stringify(
    [{ name: "n2", rank: 1, state, election_epoch: 6, quorum, monmap: { mons } }],
    null,
    4,
  );
}
