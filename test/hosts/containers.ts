/**
 * Container runtimes and images for test hosts. The runtimes are Debian's packages, unpacked. The images are built here from the
 * lab's own binaries, with the paths of the projects' official images.
 *
 * @module
 */
import { cached } from "./later.ts";
import type { Lab } from "./mod.ts";
import { sh } from "./process.ts";

export type Runtime = "podman" | "docker" | "ctr";
export type Image = "etcd" | "zookeeper";

const PACKAGES: Readonly<Record<Runtime, string>> = {
  podman:
    "podman conmon runc golang-github-containers-image golang-github-containers-common libgpgme11 libsubid4",
  docker: "docker.io containerd runc tini",
  ctr: "containerd runc",
};

/**
 * The configuration of each runtime. It allows for test hosts that have no cgroup controllers, may not change
 * their network, and have an overlay as their root.
 */
const CONFIGURE: Readonly<Record<Runtime, string>> = {
  podman:
    `mkdir -p /var/lib/containers; mountpoint -q /var/lib/containers || mount -t tmpfs storage /var/lib/containers
    printf '%s\\n' '[containers]' 'pids_limit=0' 'default_ulimits=["nofile=4096:4096","nproc=4096:4096"]' \\
      '[engine]' 'cgroup_manager="cgroupfs"' 'events_logger="none"' >/etc/containers/containers.conf
    podman load -q -i /tmp/image.tar`,
  docker: `mkdir -p /var/lib/docker /etc/docker; mount -t tmpfs storage /var/lib/docker; groupadd -f docker
    echo '{"bridge":"none","iptables":false,"ip-forward":false,"ip-masq":false}' >/etc/docker/daemon.json
    systemctl daemon-reload; systemctl enable -q --now containerd docker
    docker load -q -i /tmp/image.tar`,
  ctr: `mkdir -p /var/lib/containerd; mount -t tmpfs storage /var/lib/containerd
    systemctl daemon-reload; systemctl enable -q --now containerd
    ctr images import /tmp/image.tar`,
};

/** Runs `script` in an empty folder, once for each machine; the script writes `$to.part`. */
const once = (script: string): string => `
  to=$1; shift
  exec 9>/run/lock/quorate-lab-\${to##*/}; flock 9
  if [ -e $to ]; then exit 0; fi
  work=$(mktemp -d); trap 'rm -rf $work' EXIT; cd $work; mkdir -p root \${to%/*}
  ${script}
  mv $to.part $to`;

const UNPACK = once(`apt-get -qq -o APT::Sandbox::User=root download $1
  for deb in *.deb; do dpkg -x $deb root; done
  tar -cf $to.part -C root .`);

const FILES: Readonly<Record<Image, string>> = {
  etcd: `mkdir -p root/usr/local/bin; cp $1/{etcd,etcdctl,etcdutl} root/usr/local/bin/
    config='"Env":["PATH=/usr/local/bin:/usr/bin:/bin"],"Cmd":["/usr/local/bin/etcd"]'`,
  zookeeper: `lib=root/apache-zookeeper/lib; mkdir -p $lib root/opt/java
    /usr/lib/jvm/default-java/bin/jlink --output root/opt/java/openjdk --no-man-pages --no-header-files --add-modules \\
      java.logging,java.management,java.naming,java.security.jgss,java.security.sasl,java.sql,jdk.management,jdk.unsupported
    cd /usr/share/java
    cp -L $(readlink -f zookeeper.jar) $(echo zookeeper-[0-9]*.jar) zookeeper-jute.jar slf4j-{api,simple}.jar metrics-core.jar \\
      snappy-java.jar commons-{io,cli}.jar netty-{handler,codec,buffer,common,transport,resolver}.jar $work/$lib/ 2>/dev/null
    cd $work; rm -f $lib/zookeeper.jar
    config='"User":"1000:1000","Env":["PATH=/opt/java/openjdk/bin:/usr/bin:/bin","CLASSPATH=/apache-zookeeper/lib/*:/conf"],
      "Cmd":["java","-Xmx128m","-XX:+UseSerialGC","-XX:TieredStopAtLevel=1",
      "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn","org.apache.zookeeper.server.quorum.QuorumPeerMain","/conf/zoo.cfg"]'`,
};

/** A script that builds an image archive in the format of `docker save`, which all three runtimes read. */
const build = (image: Image): string =>
  once(`${FILES[image]}
  for library in $(find root -type f \\( -perm -u+x -o -name '*.so' \\) -exec ldd {} + 2>/dev/null | awk '/^\\t/' | grep -oE ' /[^ ]+|/lib64/[^ ]+' | sort -u); do
    case $library in $work/*) ;; *) cp -L --parents $library root/ ;; esac
  done
  mkdir -p root/etc; mkdir -m 1777 root/tmp; chmod 755 root
  tar -cf layer.tar -C root .
  printf '{"architecture":"%s","os":"linux","config":{%s},"rootfs":{"type":"layers","diff_ids":["sha256:%s"]}}' \\
    $(dpkg --print-architecture) "$config" $(sha256sum layer.tar | cut -c 1-64) >config.json
  echo '[{"Config":"config.json","RepoTags":["lab.invalid/${image}:1"],"Layers":["layer.tar"]}]' >manifest.json
  tar -cf $to.part manifest.json config.json layer.tar`);

/** Gives the hosts the runtime and the image `lab.invalid/IMAGE:1`. The image of etcd has version 3.5. */
export async function installContainers(
  lab: Lab,
  runtime: Runtime,
  image: Image,
  hosts = lab.hosts.map(({ name }) => name),
): Promise<void> {
  const [files, archive] = [cached(`runtime-${runtime}.tar`), cached(`image-${image}.tar`)];
  await sh(UNPACK, [files, PACKAGES[runtime]], { timeoutMs: 600_000 });
  await sh(build(image), [archive, cached("etcd-3.5")], { timeoutMs: 600_000 });
  const [filesBytes, archiveBytes] = await Promise.all([Deno.readFile(files), Deno.readFile(archive)]);
  await Promise.all(hosts.map(async (name) => {
    await lab.must(name, "tar -x --keep-directory-symlink --no-overwrite-dir -C /", { stdin: filesBytes });
    await lab.must(name, "cat >/tmp/image.tar", { stdin: archiveBytes });
    await lab.must(name, `set -e\n${CONFIGURE[runtime]}\nrm /tmp/image.tar`, { timeoutMs: 180_000 });
  }));
}
