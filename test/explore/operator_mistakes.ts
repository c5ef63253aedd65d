/**
 * The latent conditions that an operator or a deployment tool leaves on a host. The running member hides each of them.
 *
 * @module
 */
import { change, removedBy } from "./host_scripts.ts";
import { Skip, type Table } from "./types.ts";

export const mistakes: Table = {
  // A recursive `chown`. Source: https://github.com/TOSIT-IO/tdp-collection/issues/754
  "data-owned-by-root": {
    aimed: true,
    async happen(scene, host) {
      const owner = await change(scene, host, "stat -c %u:%g /proc/$pid");
      if (owner.startsWith("0:")) throw new Skip("the member runs as root");
      const dirs = scene.cluster.dataDirs(host).map((dir) => `${dir}/`).join(" ");
      const giveBack = `for dir in ${dirs}; do [ ! -d $dir ] || chown -R ${owner} $dir; done`;
      removedBy(scene, host, giveBack, { mayStop: true });
      await change(scene, host, `chown -R root: ${dirs}; chmod -R go-w ${dirs}`);
    },
  },
  // Source: https://github.com/ceph/ceph-ansible/issues/1392
  "disabled-at-boot": {
    aimed: true,
    async happen(scene, host) {
      const unit = scene.cluster.process === "ceph-mon" ? "ceph-mon.target" : scene.cluster.unit(host);
      removedBy(scene, host, `! systemctl cat ${unit} >/dev/null 2>&1 || systemctl enable -q ${unit} || :`);
      await change(scene, host, `systemctl disable -q ${unit}; ! systemctl is-enabled -q ${unit}`);
    },
  },
  // An edit with which the unit could not start again, and which systemd has not loaded yet. Source:
  // https://github.com/confluentinc/cp-ansible/issues/2081
  "unit-edited": {
    aimed: true,
    async happen(scene, host) {
      const unit = scene.cluster.unit(host);
      const folder = `/etc/systemd/system/${unit}.d`;
      removedBy(scene, host, `rm -f ${folder}/edit.conf; systemctl daemon-reload`);
      await change(
        scene,
        host,
        `mkdir -p ${folder}; printf '%s\\n' [Service] ExecStartPre=/opt/missing >${folder}/edit.conf
        loaded=$(systemctl show -p ExecStartPre ${unit}); case $loaded in */opt/missing*) exit 1 ;; esac`,
      );
    },
  },
  // /etc/hosts has Debian's default line, which maps the host's name to 127.0.1.1. At its next start, a
  // server may listen only there. Source: https://github.com/confluentinc/cp-ansible/issues/263
  "own-name-on-loopback": {
    aimed: true,
    fits: ({ setUp }) => setUp.discovery === "names" && setUp.layout !== "container",
    async happen(scene, host) {
      removedBy(
        scene,
        host,
        `! grep -q '^127.0.1.1 ' /etc/hosts || umount /etc/hosts
        ! ss -Hltn | grep -q '127.0.1.1]\\?:' || systemctl try-restart ${scene.cluster.unit(host)}`,
      );
      // All hosts share one /etc/hosts, so an edited copy is mounted over it.
      await change(
        scene,
        host,
        `sed 's/^[0-9.]* ${host}\\b/127.0.1.1 ${host}/' /etc/hosts >/etc/hosts.own; mount --bind /etc/hosts.own /etc/hosts
        getent hosts ${host} | grep -q '^127.0.1.1 '`,
      );
    },
  },
  // A hardened /tmp that is full. Source: https://github.com/confluentinc/cp-ansible/issues/263
  "tmp-unusable": {
    aimed: true,
    async happen(scene, host) {
      removedBy(scene, host, '[ "$(findmnt -n -o SOURCE /tmp | tail -n 1)" != small ] || umount -l /tmp');
      await change(
        scene,
        host,
        "mount -t tmpfs -o size=4k,noexec,mode=1777 small /tmp; head -c 4096 /dev/zero >/tmp/old; ! echo >/tmp/new",
      );
    },
  },
};
