/**
 * Fetches Kubernetes and containerd into the lab's cache, and builds the images of etcd and of the sandbox.
 *
 * @module
 */
import { cached, laterEtcd } from "../../hosts/mod.ts";
import { ONE_AT_A_TIME } from "../../hosts/later.ts";
import { exists } from "../../hosts/place.ts";
import { sh } from "../../hosts/process.ts";

/** These versions must match root/etc/kubeadm.yaml. */
const [KUBERNETES, ETCD_IMAGE] = ["1.34.3", "lab.invalid/etcd:3.5.30-0"];

const BUILD = `${ONE_AT_A_TIME}
  to=$1 version=$2 etcd=$3 image=$4
  if [ -e $to ]; then exit 0; fi
  work=$(mktemp -d); trap 'rm -rf $work' EXIT
  cd $work; mkdir -p out host/{bin,share} etcd/usr/local/bin pause
  micromamba create -q -y -p $work/conda -c conda-forge kubernetes-server=$version >&2
  apt-get download -qq containerd runc catatonit 2>/dev/null || { apt-get update -qq; apt-get download -qq containerd runc catatonit; }
  for deb in *.deb; do dpkg -x $deb debian; done
  cp conda/bin/{kubeadm,kubelet} debian/usr/bin/{containerd,containerd-shim-runc-v2,ctr} debian/usr/sbin/runc host/bin/
  cp conda/bin/kube-apiserver out/
  cp $etcd/* etcd/usr/local/bin/
  cp -L --parents $(ldd $etcd/etcd | grep -o '/[^ ]*') etcd/
  cp -L debian/usr/bin/catatonit pause/
  pack() {
    mkdir $1.image; tar -C $1 -cf $1.image/layer.tar .
    printf '{"architecture":"%s","os":"linux","config":{"Env":["PATH=/usr/local/bin"],"Entrypoint":%s},"rootfs":{"type":"layers","diff_ids":["sha256:%s"]}}' \
      $(dpkg --print-architecture) "$3" $(sha256sum <$1.image/layer.tar | cut -c 1-64) >$1.image/config.json
    printf '[{"Config":"config.json","RepoTags":["%s"],"Layers":["layer.tar"]}]' $2 >$1.image/manifest.json
    tar -C $1.image -cf host/share/$1.tar layer.tar config.json manifest.json
  }
  pack etcd $image null
  pack pause lab.invalid/pause:3.10 '["/catatonit","-P"]'
  tar -C host -cf out/host.tar bin share
  rm -rf $to.part; mv out $to.part; mv -T $to.part $to`;

/** Returns a folder with `kube-apiserver`, and with `host.tar`: the files of a host below /usr/local. */
export async function providePrograms(): Promise<string> {
  const to = cached(`kubernetes-${KUBERNETES}`);
  const etcd = laterEtcd("3.5");
  if (exists(to) || etcd === undefined) return to;
  await etcd.provide();
  console.error(
    `lab: fetching Kubernetes ${KUBERNETES} from conda-forge, and containerd from Debian, into ${to}`,
  );
  await sh(BUILD, [to, KUBERNETES, cached(etcd.name), ETCD_IMAGE], { timeoutMs: 900_000 }).catch(
    (error: Error) => {
      throw new Error(
        `Cannot fetch Kubernetes ${KUBERNETES}; this needs micromamba on the PATH\n${error.message}`,
      );
    },
  );
  return to;
}
