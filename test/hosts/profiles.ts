/**
 * Profiles give a host the shell, tools and restrictions of another distribution. The programs are real. The rest of the host,
 * including systemd, sshd and the service's packages, is still Debian 12.
 *
 * @module
 */
import { condaForge, fetched } from "./fetch.ts";
import { APT_OF_SUITES, type Later } from "./later.ts";

/** Both distributions are usually managed through a user with sudo. A whiteout hides a file of the layers below. */
const NO_ROOT_LOGIN = "install -d -m 700 root root/.ssh; mknod root/.ssh/authorized_keys c 0 0";

/** `fetch` fills the layer's folder in the cache; see {@linkcode fetched}. */
const layer = (name: string, source: string, fetch: string, finish: string): Later => ({
  name,
  folder: "",
  packages: [],
  finish: `${NO_ROOT_LOGIN}\n${finish}`,
  provide: async () => void await fetched(name, source, fetch),
});

/** Like Ubuntu 26.04: uutils coreutils and sudo-rs. They need a newer glibc and libsystemd, which the whole host then uses. */
const ubuntu = layer(
  "profile-ubuntu",
  "Debian testing",
  `suites=testing; ${APT_OF_SUITES}
  apt-get $apt -qq download rust-coreutils sudo-rs libc6 libsystemd0
  for deb in *.deb; do dpkg -x $deb debian; done
  mkdir -p out/usr; mv debian/usr/{bin,lib,libexec} out/usr`,
  `chmod 4755 usr/lib/cargo/bin/sudo; ln -s sudo-rs usr/bin/sudo
  mkdir usr/sbin; ln -s ../bin/visudo-rs usr/sbin/visudo
  for program in $(ls usr/lib/cargo/bin/coreutils); do
    if ! dpkg -L coreutils | grep -Fx -e /bin/$program -e /usr/bin/$program >/dev/null; then continue; fi
    ln -s ../lib/cargo/bin/coreutils/$program usr/bin/$program
    # Ubuntu keeps GNU's programs under these names.
    cp /usr/bin/$program usr/bin/gnu$program
  done`,
);

const NOEXEC = `[Unit]
Before=ssh.service
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=mount --bind /var/tmp /var/tmp
${
  ["/tmp", "/var/tmp", "/dev/shm"].map((path) =>
    `ExecStart=mount -o remount,bind,noexec,nosuid,nodev ${path}`
  )
    .join("\n")
}`;

/**
 * Like a hardened RHEL 8: bash 4.4 as `sh` and `bash`, gawk, temporary folders with `noexec`, and umask 027 for logins. As there,
 * Python is only /usr/libexec/platform-python, which the `ceph` command names in its first line.
 */
const rhel = layer(
  "profile-rhel",
  "conda-forge and Debian",
  `${condaForge("bash=4.4.18")}
  mkdir -p out/opt/bash/{bin,lib}
  cp conda/bin/bash out/opt/bash/bin; cp -L conda/lib/{libreadline.so.8,libtinfo.so.6} out/opt/bash/lib
  packages="gawk libsigsegv2 libmpfr6"
  apt-get download -qq $packages 2>/dev/null || { apt-get update -qq; apt-get download -qq $packages; }
  for deb in *.deb; do dpkg -x $deb debian; done
  mkdir out/usr; mv debian/usr/{bin,lib} out/usr`,
  `ln -s /opt/bash/bin/bash usr/bin/bash; ln -s bash usr/bin/sh; ln -s gawk usr/bin/awk
  for path in /usr/bin/{python*,dash,mawk}; do mknod .$path c 0 0; done
  install -D /usr/bin/python3 usr/libexec/platform-python
  if [ -e /usr/bin/ceph ]; then
    sed '1c #!/usr/libexec/platform-python' /usr/bin/ceph >usr/bin/ceph; chmod 755 usr/bin/ceph
  fi
  mkdir -p etc/systemd/system/ssh.service.d; cd etc/systemd/system
  echo '${NOEXEC}' >noexec.service
  printf '%s\\n' '[Unit]' Requires=noexec.service '[Service]' UMask=0027 >ssh.service.d/hardened.conf`,
);

export const PROFILES = { ubuntu, rhel } as const;
export type Profile = keyof typeof PROFILES;

export const isProfile = (text: string): text is Profile => Object.hasOwn(PROFILES, text);
