/**
 * Checks that Quorate never runs a file on the host that a container has written.
 *
 * @module
 */
import assert from "node:assert/strict";
import { THREE } from "../../lab/adopt_kit.ts";
import type { Stages } from "./life.ts";

const BIN = "/proc/$(pgrep -xo etcd)/root/usr/local/bin";

export const security: Stages = {
  async "programs in the running container are not used"(site) {
    const { lab } = site;
    const onAll = (script: string) => lab.each(THREE, `set -e; ${script}`);
    await onAll(
      `rm -rf /var/lib/quorate/etcd/bin /var/cache/quorate; cd ${BIN}; mkdir kept; mv etcdctl etcdutl kept/
      for name in etcdctl etcdutl timeout; do printf '#!/bin/sh\\necho $0 >>/run/ran; exit 1\\n' >$name; chmod 755 $name; done`,
    );
    // Without openssl, the check asks etcdctl.
    await lab.must("n2", "ln -s /bin/false /usr/local/bin/openssl");
    await site.quorate("status");
    const status = await site.quorate("status");
    await lab.must("n2", "rm /usr/local/bin/openssl");
    const backup = await site.quorate("backup", "etcd", "-v");
    assert.deepEqual(await onAll("cat /run/ran 2>/dev/null || :"), ["", "", ""]);
    assert.match(status.out, /3 of 3 voters healthy/);
    assert.match(backup.err, /verified: \d+ keys/);
    await onAll(`cd ${BIN}; rm timeout; mv kept/* .; rmdir kept`);
  },
};
