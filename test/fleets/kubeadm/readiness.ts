/**
 * An image that cannot restore a snapshot is reported while the cluster is healthy.
 *
 * @module
 */
import assert from "node:assert/strict";
import { until } from "../../hosts/mod.ts";
import { THREE } from "../../lab/adopt_kit.ts";
import { MANIFEST } from "./control_plane.ts";
import type { Stages } from "./life.ts";

/** Imports a copy of etcd's image with the tag `-bare`. It has no etcdutl, and its etcdctl cannot restore, like that of etcd 3.6. */
const BARE_IMAGE = `set -e; cd $(mktemp -d); mkdir root bare
  image=$(sed -n 's/^ *image: //p' ${MANIFEST})
  ctr -n k8s.io images mount --snapshotter native $image $PWD/root >/dev/null; cp -a root/. bare/
  ctr -n k8s.io images unmount --snapshotter native --rm $PWD/root >/dev/null
  rm bare/usr/local/bin/etcdutl; sed -i 's/data-dir/data-xxx/g' bare/usr/local/bin/etcdctl; tar -C bare -cf layer.tar .
  printf '{"architecture":"%s","os":"linux","config":{"Env":["PATH=/usr/local/bin"]},"rootfs":{"type":"layers","diff_ids":["sha256:%s"]}}' \\
    $(dpkg --print-architecture) $(sha256sum <layer.tar | cut -c 1-64) >config.json
  printf '[{"Config":"config.json","RepoTags":["%s"],"Layers":["layer.tar"]}]' $image-bare >manifest.json
  tar -c layer.tar config.json manifest.json | ctr -n k8s.io images import --snapshotter native -; rm -r $PWD`;

export const readiness: Stages = {
  async "an image without etcdutl is reported before it is needed"(site) {
    const { lab } = site;
    const retag = async (script: string): Promise<void> => {
      const pid = () => lab.on("n3", "pgrep -xo etcd").then(({ stdout }) => stdout);
      const before = await pid();
      await lab.must(
        "n3",
        `sed '/^ *image: /${script}' ${MANIFEST} >/etc/kubernetes/next && mv /etc/kubernetes/next ${MANIFEST}`,
      );
      await until("etcd has restarted", async () => !["", before].includes(await pid()), 120_000);
      await until("all serve", () => site.mustBe(...THREE).then(() => true, () => false), 120_000);
    };
    await site.says(0, /in sync/, "status", "--check");
    await lab.must("n3", BARE_IMAGE);
    await retag("s/$/-bare/");
    const traces = await site.traces(THREE);
    await site.says(
      3,
      /recover and restore would fail on n3: no working etcdutl.* etcd:3\.6\.5-0/,
      "status",
      "--check",
    );
    assert.equal(await site.traces(THREE), traces, "the checks change nothing");
    await retag("s/-bare$//");
    await site.says(0, /in sync/, "status", "--check");
  },
};
