/**
 * Renews the certificates of an adopted cluster with its existing CA, both from a folder and through cfssl.
 */
import assert from "node:assert/strict";
import { type EtcdFleet, setUpEtcd } from "../fleets/etcd.ts";
import { filled, readFleet } from "../fleets/files.ts";
import { setIssue, THREE } from "./certs_kit.ts";
import { provideCfssl } from "./outside_programs.ts";
import { furtherTest } from "./scope.ts";

furtherTest("Kubespray's certificates are renewed, and its clients keep working", async (test) => {
  const fleet: EtcdFleet = readFleet("kubespray");
  const setUp = await setUpEtcd("kubespray", fleet);
  await using site = setUp.site;
  const { lab } = site;
  await setUp.begin();
  await site.adopted(setUp.adoption);
  const onAll = (line: string) =>
    Promise.all(THREE.map((host) => lab.must(host, `cd /etc/ssl/etcd/ssl && ${filled(line, host, lab)}`)));
  const kept = () =>
    onAll(
      "stat -c '%N %U %G %a' * && sha256sum *-key.pem && openssl x509 -noout -subject -in member-@NAME@.pem && " +
        "openssl x509 -noout -ext subjectAltName -in member-@NAME@.pem | tr -d ' ' | tr , '\\n' | sort && systemctl show -p InvocationID etcd",
    );
  const renews = async (issue: object) => {
    const serials = () => onAll("openssl x509 -noout -serial -in member-@NAME@.pem");
    const [before, old] = [await kept(), await serials()];
    setIssue(site.config, issue);
    await site.exits(0, "certs renew etcd");
    assert.deepEqual(await kept(), before);
    assert.ok(new Set(old).isDisjointFrom(new Set(await serials())));
    await site.mustBe(...THREE);
  };

  await test.step("with the CA's folder", () => renews({ ca: "tls" }));
  await test.step("with Debian's cfssl", async () => {
    const bin = await provideCfssl();
    const sign = `${bin}/cfssl sign -ca tls/ca.crt -ca-key tls/ca.key - | ${bin}/cfssljson -bare -stdout`;
    await renews({ command: ["sh", "-c", sign] });
  });
});
