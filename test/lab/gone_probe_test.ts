/** `--gone` is refused for an etcd that is up, even if it does not answer etcdctl. */
import { Site } from "./kit.ts";
import { THREE } from "./managed.ts";
import { mustHaveRefusal } from "./refusals.ts";
import { releaseTest } from "./scope.ts";

releaseTest(
  "recover refuses --gone for etcd that rejects the client, or has started without a quorum",
  async () => {
    await using site = await Site.up("gone-probe", { hosts: 3, etcd: "3.5", tls: true });
    const { lab } = site;
    const config = await site.formed(THREE, { policy: { deadAfter: "0s" } });
    const recover = "recover metadata --gone n2 --gone n3";
    const mustReach = async (node: string): Promise<void> => {
      const ran = await site.exits(config, 3, `${recover} --yes-lose-writes -o json`);
      mustHaveRefusal(ran, "S19", { kind: "reachedByOthers", node, by: ["n1"] });
    };
    await lab.each(["n2", "n3"], "systemctl stop ssh");
    const ca = await lab.must("n1", ". /etc/default/etcd; echo $ETCD_TRUSTED_CA_FILE");
    await lab.must(
      "n1",
      `systemctl stop etcd && cp ${ca} /root/ca &&
    openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=other -keyout /root/other.key -out ${ca}`,
    );
    await site.serving("n2");
    await mustReach("n2");

    await lab.must("n1", `cp /root/ca ${ca}`);
    await lab.kill("n2");
    await lab.must("n3", "systemctl stop etcd; systemctl start --no-block etcd");
    await lab.awaits("n3", "ss -Hltn sport = :2380 | grep -q .");
    await mustReach("n3");

    await lab.kill("n3");
    await site.exits(config, 0, `${recover} --dry-run`);
  },
);
