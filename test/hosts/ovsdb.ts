/**
 * Debian's OVN on test hosts, for the example plugin. The packages are unpacked without their scripts, so no database exists yet.
 *
 * @module
 */
import { cached, ONE_AT_A_TIME } from "./later.ts";
import type { Lab } from "./mod.ts";
import { sh } from "./process.ts";

export const OVSDB_UNIT = "ovn-ovsdb-server-nb.service";

// deno-fmt-ignore
const PACKAGES = [
  "ovn-central", "ovn-common", "openvswitch-common", "libbpf1", "libevent-2.1-7", "libnuma1", "libunbound8", "libxdp1",
];

const PACK = `${ONE_AT_A_TIME}
  to=$1; shift
  if [ -e $to ]; then exit 0; fi
  work=$(mktemp -d); trap 'rm -rf $work' EXIT
  cd $work; apt-get -o APT::Sandbox::User=root -qq download "$@"
  for deb in *.deb; do dpkg -x $deb tree; done
  mkdir -p "$(dirname $to)"; tar -C tree -cf $to.part .; mv $to.part $to`;

/**
 * Installs OVN on all hosts. Clients can connect to port 6641, and the northbound database starts at boot
 * once it is enabled.
 */
export async function installOvsdb(lab: Lab): Promise<void> {
  const archive = cached("ovn-central.tar");
  await sh(PACK, [archive, ...PACKAGES], { timeoutMs: 600_000 });
  const stdin = await Deno.readFile(archive);
  await Promise.all(lab.hosts.map(({ name }) =>
    lab.must(
      name,
      `tar -C / -x --keep-directory-symlink --skip-old-files && mkdir -p /var/lib/ovn /lib/systemd/system/${OVSDB_UNIT}.d &&
      printf '[Install]\\nWantedBy=multi-user.target\\n' >/lib/systemd/system/${OVSDB_UNIT}.d/boot.conf &&
      echo OVN_CTL_OPTS=--db-nb-create-insecure-remote=yes >/etc/default/ovn-central && systemctl daemon-reload`,
      { stdin },
    )
  ));
}

/** Forms a cluster with the options of OVN's own start script. */
export async function formOvsdbByHand(lab: Lab, names: readonly string[]): Promise<void> {
  const hosts = lab.hosts.filter(({ name }) => names.includes(name));
  for (const [index, { name, address }] of hosts.entries()) {
    const remote = index === 0 ? "" : `--db-nb-cluster-remote-addr=${hosts[0]?.address}`;
    const options = `--db-nb-create-insecure-remote=yes --db-nb-cluster-local-addr=${address} ${remote}`;
    await lab.must(
      name,
      `echo 'OVN_CTL_OPTS="${options}"' >/etc/default/ovn-central && systemctl enable -q --now ${OVSDB_UNIT}`,
    );
    await lab.awaits(name, "ovsdb-client -t 2 wait unix:/run/ovn/ovnnb_db.sock OVN_Northbound connected");
  }
}
