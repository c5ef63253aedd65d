/** S1 on real hosts: Quorate bootstraps only if it can prove that no cluster has ever existed. */
import { DATA, Site } from "./kit.ts";
import { furtherStep } from "./scope.ts";

/** The flags of a stray etcd with another cluster token, which uses the service's data directory. */
const STRAY = "--name stray --initial-cluster-token another --initial-cluster stray=http://127.0.0.1:2380 " +
  "--initial-advertise-peer-urls http://127.0.0.1:2380 --listen-peer-urls http://127.0.0.1:2380";

Deno.test("a bootstrap is refused if any host may have held the service", async (test) => {
  await using site = await Site.up("boot", { hosts: 3 });
  const { lab } = site;
  const three = site.config(["n1", "n2", "n3"]);
  const stray = (host: string, data = DATA) =>
    lab.must(
      host,
      `install -d -o etcd -g etcd -m 700 ${data}
      systemd-run -q -u stray -p Type=notify -p User=etcd etcd ${STRAY} --data-dir ${data}
      ETCDCTL_API=3 etcdctl put a b`,
    );
  const cleared = (host: string, data = DATA) =>
    lab.must(host, `systemctl stop stray; rm -rf /var/lib/quorate ${data}`);

  await furtherStep(test, "the bootstrap is refused while a node is down", async () => {
    await lab.kill("n3");
    await site.refuses(three, "S1", { kind: "unreachable", node: "n3" });
    await lab.boot("n3");
  });

  await furtherStep(
    test,
    "the bootstrap is refused while a host that is no member is unreachable",
    async () => {
      await lab.cut("n3");
      await site.refuses(site.config(["n1", "n2"]), "S1", { kind: "unreachable", node: "n3" });
      await lab.heal();
    },
  );

  await test.step("the bootstrap is refused if a node has the latch of another cluster", async () => {
    await lab.must(
      "n2",
      `mkdir -p /var/lib/quorate/metadata
      printf 'quorate=1\\ndataPath=${DATA}\\nfsId=1\\nclusterId=abc\\nmemberId=def\\nvoters=x1,x2,x3\\n' \\
        >/var/lib/quorate/metadata/latch`,
    );
    await site.refuses(three, "S1", { kind: "latched", node: "n2", member: "def", cluster: "abc" });
    await cleared("n2");
  });

  await test.step("the bootstrap is refused while a stray etcd runs on a node", async () => {
    await stray("n2");
    await site.refuses(three, "S1", { kind: "notThisService", nodes: ["n2"] });
  });

  await test.step("the bootstrap is refused if a node holds data", async () => {
    await lab.must("n2", "systemctl stop stray");
    await site.refuses(three, "S1", { kind: "holdsData", node: "n2" });
    await cleared("n2");
  });

  await furtherStep(
    test,
    "the bootstrap is refused while a stray etcd runs with another data directory",
    async () => {
      await stray("n2", "/var/lib/etcd/stray");
      await site.refuses(three, "S1", { kind: "answers", node: "n2" });
      await cleared("n2", "/var/lib/etcd/stray");
    },
  );

  await test.step("the bootstrap is refused if a package's default instance has been written to", async () => {
    await lab.must("n3", "systemctl start etcd && ETCDCTL_API=3 etcdctl put a b");
    await site.refuses(three, "S1", { kind: "notThisService", nodes: ["n3"] });
    await lab.must("n3", "systemctl stop etcd");
    await site.refuses(three, "S1", { kind: "holdsData", node: "n3" });
    await lab.wipe("n3", DATA);
  });

  await test.step("the package's pristine default is no service, and is set aside", async () => {
    await lab.must("n2", "systemctl start etcd");
    await lab.must("n3", "systemctl start etcd && systemctl stop etcd");
    await site.reaches(three, "n1", "n2", "n3");
    for (const host of ["n2", "n3"]) await lab.must(host, `ls -d ${DATA}.quorate-*-8e9e05c52164694d/member`);
    await site.mustBeSteady(three);
  });
});
