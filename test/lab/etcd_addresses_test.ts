/**
 * Tests etcd clusters whose members have other listen and advertise URLs than Quorate would write. Only with
 * `--long`.
 */
import assert from "node:assert/strict";
import { DATA, Site } from "./kit.ts";
import { editConfig, mustExit, runTool, THREE } from "./managed.ts";
import { furtherTest } from "./scope.ts";

const FILE = "/etc/default/etcd";
const PKI = "/etc/etcd/pki";
const WIPE = `systemctl stop etcd && rm -r ${DATA}`;

/** Starts three members that their peers know by name, and adopts them with `init --from`. `lines` may use `$name` and `$address`. */
async function adopted(site: Site, lines: string) {
  const { lab } = site;
  const home = `${lab.dir}/home`;
  const config = `${home}/quorate.yaml`;
  await Promise.all(THREE.map((name) =>
    lab.must(
      name,
      `name=${name} address=${site.address(name)}; cat >${FILE} <<end
ETCD_INITIAL_ADVERTISE_PEER_URLS=http://$name:2380
${lines}
end
systemctl enable -q --now etcd`,
    )
  ));
  Deno.mkdirSync(`${home}/.ssh`, { recursive: true });
  for (const file of ["id_ed25519", "known_hosts"]) {
    Deno.copyFileSync(`${lab.dir}/${file}`, `${home}/.ssh/${file}`);
  }
  mustExit(await runTool(lab, ["init", config, "--from", "n1"], home), 0, "init");
  editConfig(config, (service) => service.policy = { stabilize: "0s", deadAfter: "0s" });
  const apply = async (): Promise<void> => {
    const { out, err } = mustExit(await runTool(lab, ["apply", "-c", config], home), 0, "apply");
    assert.doesNotMatch(out + err, /warning/);
  };
  await apply();
  const addFourth = (): Promise<void> => {
    editConfig(config, (service, all) => {
      all.nodes.n4 = { host: "n4" };
      service.members.push("n4");
    });
    return apply();
  };
  return { apply, addFourth };
}

const sockets = (site: Site, host: string): Promise<string> =>
  site.lab.must(host, `ss -ltnpH | grep '"etcd"' | awk '{ print $4 }' | sort | xargs`);

furtherTest("members that advertise names and listen on one address keep doing so", async (test) => {
  await using site = await Site.up("etcd-urls", { hosts: 4, etcd: "3.5" });
  const { lab } = site;
  const { apply, addFourth } = await adopted(
    site,
    `ETCD_NAME=infra-$(echo $name | tr 123 abc)
ETCD_LISTEN_PEER_URLS=http://$address:2380
ETCD_LISTEN_CLIENT_URLS=http://$address:2379,http://127.0.0.1:2379
ETCD_ADVERTISE_CLIENT_URLS=http://$name:2379,http://$address:2379
ETCD_INITIAL_CLUSTER=infra-na=http://n1:2380,infra-nb=http://n2:2380,infra-nc=http://n3:2380`,
  );
  const listed = () => lab.must("n1", "etcdctl member list | cut -d , -f 3- | sort");
  const before = [await sockets(site, "n3"), await listed()];
  const faults = {
    "its data": WIPE,
    "its data and its settings": `${WIPE} ${FILE}`,
    "its settings": `systemctl stop etcd && rm ${FILE}`,
    "its settings, and has started without them":
      `rm ${FILE} && systemctl restart --no-block etcd && sleep 3`,
    "its data, and its own name resolves to a loopback address": `${WIPE} && sed 's/^${
      site.address("n3")
    }\\s/127.0.1.1 /' /etc/hosts >/root/hosts && mount --bind /root/hosts /etc/hosts && getent hosts n3 | grep 127.0.1.1`,
    "its settings there too": `${WIPE} ${FILE}`,
  };
  for (const [lost, script] of Object.entries(faults)) {
    await test.step(`a member has lost ${lost}`, async () => {
      await lab.must("n3", script);
      await apply();
      assert.deepEqual([await sockets(site, "n3"), await listed()], before);
    });
  }
  await test.step("a new member with a second address listens only in the network of its peers", async () => {
    await lab.must("n4", "ip addr add 192.0.2.4/32 dev lo");
    await addFourth();
    assert.equal(await sockets(site, "n4"), before[0]?.replaceAll(site.address("n3"), site.address("n4")));
  });
});

for (const prefix of ["member-", "n"]) {
  furtherTest(
    `clients use addresses over TLS, and certificates have the common name ${prefix}N`,
    async () => {
      await using site = await Site.up("etcd-urls", { hosts: 4, etcd: "3.6" });
      const { lab } = site;
      const key = "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes";
      const ca = await lab.must(
        "n1",
        `openssl req -x509 ${key} -days 365 -subj /CN=ca -keyout - 2>/dev/null`,
      );
      for (const { name, address } of lab.hosts) {
        await lab.must(
          name,
          `mkdir -p ${PKI} && cd ${PKI} && echo '${ca}' >/root/ca.pem && openssl x509 -in /root/ca.pem -out ca.crt &&
        printf '%s\\n' extendedKeyUsage=serverAuth,clientAuth subjectAltName=IP:${address},IP:127.0.0.1 >/root/names &&
        openssl req ${key} -subj /CN=${prefix}${name.slice(1)} -keyout member.key |
        openssl x509 -req -days 90 -CA /root/ca.pem -extfile /root/names -out member.crt && chown etcd: *`,
        );
      }
      const { apply, addFourth } = await adopted(
        site,
        `ETCD_NAME=$name
ETCD_LISTEN_PEER_URLS=http://0.0.0.0:2380
ETCD_LISTEN_CLIENT_URLS=https://0.0.0.0:2379
ETCD_ADVERTISE_CLIENT_URLS=https://$address:2379
ETCD_INITIAL_CLUSTER=n1=http://n1:2380,n2=http://n2:2380,n3=http://n3:2380
ETCD_CERT_FILE=${PKI}/member.crt
ETCD_KEY_FILE=${PKI}/member.key
ETCD_TRUSTED_CA_FILE=${PKI}/ca.crt
ETCD_CLIENT_CERT_AUTH=true`,
      );
      const healthy = async (): Promise<readonly string[] | undefined> =>
        (await lab.must(
          "n1",
          `cd ${PKI} && etcdctl --endpoints https://127.0.0.1:2379 --cacert ca.crt --cert member.crt --key member.key endpoint health --cluster 2>&1`,
        )).match(/^\S+(?= is healthy)/gm)?.sort();
      const urls = (hosts: readonly string[]) => hosts.map((host) => `https://${site.address(host)}:2379`);
      for (const script of [WIPE, `${WIPE} ${FILE}`]) {
        await lab.must("n3", script);
        await apply();
        assert.deepEqual(await healthy(), urls(THREE));
      }
      await addFourth();
      assert.deepEqual(await healthy(), urls([...THREE, "n4"]));
    },
  );
}
