/**
 * Builds the overlay layer between a Debian system and a host's disk. The layer hides the machine's own
 * identity, and adds what a host needs to be reachable. The Debian system is either the machine's own file
 * system, so that hosts need no image, or an unpacked copy of another release.
 *
 * @module
 */
import { dirname } from "node:path";
import { type Later, laterLayer } from "./later.ts";
import { exists, type Place } from "./place.ts";
import { sh } from "./process.ts";

/**
 * The hosts' sshd_config. It uses a key exchange that sshd delegates to OpenSSL, because sshd's own code for
 * the other algorithms adds a fifth to the cost of a login.
 */
const SSHD = `KexAlgorithms ecdh-sha2-nistp256
HostKey /etc/ssh/ssh_host_ed25519_key
PermitRootLogin prohibit-password
PasswordAuthentication no
KbdInteractiveAuthentication no
UsePAM no
UseDNS no
PrintMotd no
PrintLastLog no
MaxStartups 1000
MaxSessions 1000
Subsystem sftp /usr/lib/openssh/sftp-server
`;

/** Units that are masked, because they only slow down the boot or need something that a container lacks. */
const MASKED = [
  "apt-daily.timer",
  "apt-daily-upgrade.timer",
  "console-getty.service",
  "dev-hugepages.mount",
  "dev-mqueue.mount",
  "e2scrub_all.timer",
  "getty.target",
  "man-db.timer",
  "sys-fs-fuse-connections.mount",
  "systemd-binfmt.service",
  "systemd-logind.service",
  "systemd-modules-load.service",
  "systemd-networkd.socket",
  "systemd-pcrphase.service",
  "systemd-pcrphase-sysinit.service",
  "systemd-pstore.service",
  "systemd-random-seed.service",
  "systemd-repart.service",
  "systemd-sysctl.service",
  "systemd-timesyncd.service",
  "systemd-update-utmp.service",
  "systemd-update-utmp-runlevel.service",
];

/**
 * Units whose links in these targets are hidden, so that they do not start at boot. Each loaded unit also
 * slows down every reload of systemd.
 */
const UNWANTED = {
  "sysinit.target": [
    "cryptsetup.target",
    "integritysetup.target",
    "kmod-static-nodes.service",
    "proc-sys-fs-binfmt_misc.automount",
    "sys-kernel-config.mount",
    "sys-kernel-debug.mount",
    "sys-kernel-tracing.mount",
    "systemd-ask-password-console.path",
    "systemd-firstboot.service",
    "systemd-machine-id-commit.service",
    "systemd-sysusers.service",
    "systemd-tmpfiles-setup-dev.service",
    "veritysetup.target",
  ],
  "multi-user.target": ["systemd-ask-password-wall.path"],
  "sockets.target": ["systemd-initctl.socket", "systemd-journald-audit.socket"],
  "timers.target": ["systemd-tmpfiles-clean.timer"],
};

/**
 * The systemd generators that are hidden. They would run at each reload, and only create units for hardware
 * and init scripts that no host uses.
 */
const GENERATORS = [
  "postgresql-generator",
  ...[
    "cryptsetup",
    "debug",
    "fstab",
    "getty",
    "gpt-auto",
    "hibernate-resume",
    "integritysetup",
    "rc-local",
    "run",
  ]
    .concat("system-update", "sysv", "veritysetup").map((makes) => `systemd-${makes}-generator`),
];

const KEPT_AT_TOP = "bin boot dev etc lib lib32 lib64 libx32 proc sbin sys usr var".split(" ");

/** The paths of the Debian in `system` that a host must not have. */
function hiddenOf(system: string): readonly string[] {
  const below = (folder: string, hides: (name: string) => boolean): readonly string[] =>
    [...Deno.readDirSync(`${system}/${folder}`)].filter(({ name }) => hides(name))
      .map(({ name }) => folder + name);
  return [
    ...below("", (name) => !KEPT_AT_TOP.includes(name)),
    ...below("var/lib/", (name) => name !== "dpkg"),
    ...below("etc/ssh/", (name) => name.startsWith("ssh_host_")),
    ...["system", "network", "system.conf.d"].map((name) => `etc/systemd/${name}`),
    ...["ssh/sshd_config.d", "cron.d", "sudoers.d", "quorate"].map((name) => `etc/${name}`),
    ...[..."S0123456"].map((level) => `etc/rc${level}.d`),
    ...["backups", "cache", "log", "mail", "spool", "tmp"].map((name) => `var/${name}`),
    "usr/local",
    ...GENERATORS.map((name) => `usr/lib/systemd/system-generators/${name}`),
    ...Object.entries(UNWANTED).flatMap(([target, units]) =>
      units.map((unit) => `usr/lib/systemd/system/${target}.wants/${unit}`)
    ),
  ].filter((path) => exists(`${system}/${path}`))
    // Other labs create and remove this folder at any time.
    .concat("etc/netns");
}

/**
 * A script that builds the layer. To make a folder opaque, it creates a whiteout before the overlay is
 * mounted, and a folder over it afterwards. That avoids setting `trusted.overlay.opaque`, for which neither
 * Deno nor a bare Debian has a tool.
 */
const BUILD = `
  base=$1/base merged=$1/merged public=$2 sshd=$3 system=\${4%/} ceph=$5
  mkdir $merged $1/work
  mount -t overlay -o lowerdir=$system/,upperdir=$base,workdir=$1/work quorate-lab-base $merged

  cd $merged
  mkdir -p home media mnt opt run srv usr/local/{bin,sbin,lib,share} var/{backups,cache,mail,spool,tmp} var/log/journal
  mkdir -p etc/systemd/{system,network,system.conf.d,journald.conf.d} etc/ssh/sshd_config.d etc/cron.d etc/rc{S,0,1,2,3,4,5,6}.d
  mkdir -m 1777 tmp; chmod 1777 var/tmp
  mkdir -m 750 etc/sudoers.d
  # A service's data folder is there, and empty; what else lies there is this machine's.
  stat -c '%u %g %a %n' $system/var/lib/* | while read -r owner group mode path; do
    [ $owner = 0 ] || install -d -o $owner -g $group -m $mode "var/lib/\${path##*/}"
  done
  if [ $ceph = true ]; then
    # As after the installation of its packages.
    owner=$(stat -c '-o %u -g %g' $system/var/lib/ceph)
    install -d $owner -m 750 var/lib/ceph/mon
    install -d $owner -m 2770 var/log/ceph
  fi
  : >etc/fstab; : >etc/resolv.conf; : >etc/machine-id; : >etc/motd
  printf '%s' "$sshd" >etc/ssh/sshd_config
  # It forks for a connection without starting itself anew: a login costs a third less.
  echo SSHD_OPTS=-r >etc/default/ssh
  printf '[Journal]\\nStorage=persistent\\nSystemMaxUse=64M\\nRateLimitBurst=0\\n' >etc/systemd/journald.conf.d/lab.conf

  cd etc/systemd/system
  mkdir multi-user.target.wants
  ln -s /lib/systemd/system/multi-user.target default.target
  ln -s /lib/systemd/system/ssh.service multi-user.target.wants/ssh.service
  ln -s /lib/systemd/system/ssh.service sshd.service
  cd $merged
  if [ $ceph = true ]; then systemctl --quiet --root=$merged enable ceph.target ceph-mon.target; fi

  # "!" is a locked account, which sshd refuses; "*" is one without a password.
  sed -i 's/^root:[^:]*:/root:*:/' etc/shadow
  echo 'ops ALL=(ALL) NOPASSWD: ALL' >etc/sudoers.d/ops; chmod 440 etc/sudoers.d/ops
  id=7001
  for user in ops nosudo; do
    echo "$user:x:$id:$id::/home/$user:/bin/bash" >>etc/passwd
    echo "$user:x:$id:" >>etc/group
    echo "$user:*:19000:0:99999:7:::" >>etc/shadow
    install -d -o $id -g $id -m 700 home/$user home/$user/.ssh
    install -o $id -g $id -m 600 $public home/$user/.ssh/authorized_keys
    id=$((id + 1))
  done
  install -d -m 700 root root/.ssh
  install -m 600 $public root/.ssh/authorized_keys
  cp etc/skel/.bashrc etc/skel/.profile root/`;

/** The Debian system that the hosts are built from. */
export interface System {
  /** The root folder of that Debian system. */
  readonly folder: string;
  /** The system has Ceph's packages, and the hosts should see them. */
  readonly ceph: boolean;
}

/** Builds the layer in the lab's folder. `publicKey` is the path of the SSH client's public key. */
export async function buildBase(place: Place, publicKey: string, { folder, ceph }: System): Promise<void> {
  const base = `${place.root}/base`;
  const whiteout = `${place.root}/whiteout`;
  // Create one whiteout and hard-link it, which saves a process for each path.
  await sh('mknod "$1" c 0 0', [whiteout]);
  for (const path of hiddenOf(folder)) {
    Deno.mkdirSync(dirname(`${base}/${path}`), { recursive: true });
    Deno.linkSync(whiteout, `${base}/${path}`);
  }
  const args = [BUILD, "base", place.root, publicKey, SSHD, folder, `${ceph}`];
  await sh('exec unshare -m --propagation private bash -euo pipefail -c "$@"', args);
  for (const unit of MASKED) Deno.symlinkSync("/dev/null", `${base}/etc/systemd/system/${unit}`);
}

/** The lower layers of a host's overlay, from the top down to the Debian system. */
export const layers = (place: Place, later: readonly Later[], system: string): string =>
  [...later.map(({ name }) => laterLayer(place, name)), `${place.root}/base`, system].join(":");
