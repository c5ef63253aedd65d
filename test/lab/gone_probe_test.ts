/** `--gone` is refused for an etcd that is up, even if it gives no answer to etcdctl. */
import assert from "node:assert/strict";
import { Site } from "./kit.ts";
import { THREE } from "./managed.ts";
import { releaseTest } from "./scope.ts";

releaseTest(
  "recover refuses --gone for etcd that rejects the client, or has started without a quorum",
  async () => {
    await using site = await Site.up("gone-probe", { hosts: 3, etcd: "3.5", tls: true });
    const { lab } = site;
    const config = await site.formed(THREE, { policy: { deadAfter: "0s" } });
    const recover = async (code: number): Promise<string> =>
      (await site.prints(config, code, "recover metadata --dry-run --gone n2 --gone n3")).replaceAll(
        /\s+/g,
        " ",
      );
    await lab.each(["n2", "n3"], "systemctl stop ssh");
    const ca = await lab.must("n1", ". /etc/default/etcd; echo $ETCD_TRUSTED_CA_FILE");
    await lab.must(
      "n1",
      `systemctl stop etcd && cp ${ca} /root/ca &&
    openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=other -keyout /root/other.key -out ${ca}`,
    );
    await site.serving("n2");
    assert.match(await recover(3), /n2 cannot be reached from here, but n1 can reach it/);

    await lab.must("n1", `cp /root/ca ${ca}`);
    await lab.kill("n2");
    await lab.must("n3", "systemctl stop etcd; systemctl start --no-block etcd");
    await lab.awaits("n3", "ss -Hltn sport = :2380 | grep -q .");
    assert.match(await recover(3), /n3 cannot be reached from here, but n1 can reach it/);

    await lab.kill("n3");
    assert.match(await recover(0), /stopped only on the hosts that Quorate reaches/);
  },
);
