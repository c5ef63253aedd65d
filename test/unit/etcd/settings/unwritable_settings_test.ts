import assert from "node:assert/strict";
import { unwritableSettings } from "../../../../plugins/etcd/settings/unwritable_settings.ts";
import type { Change } from "../../../../src/model/runs/change.ts";
import type { NodeFacts } from "../../../../src/model/facts/node.ts";
import { n1 } from "../../node/host.ts";
import { options, tls } from "../options.ts";
import { seeing } from "../sample_member.ts";

const add: Change = { case: "add", node: n1 };
const on = (settings: NodeFacts["settings"], change: Change = add, env = {}) =>
  unwritableSettings({ ...options, env }, change, seeing({ settings }));

Deno.test("a node joins whatever form its settings have", () => {
  assert.equal(on({}), undefined);
  assert.equal(on(undefined), undefined);
  assert.equal(
    on({ "--initial-cluster-state": "new", "--name": "other", "--initial-cluster": "n1=http://a:2380" }),
    undefined,
  );
  assert.equal(on({ "--config-file": "/etc/e.yaml" }), undefined);
  assert.equal(on({ unread: "/etc/default/etcd" }), undefined);
});

Deno.test("a node needs its certificate to join, unless TLS is not in force yet", () => {
  const seen = seeing({ settings: {}, details: { noCertificate: "/pki/n.crt" } });
  assert.match(
    unwritableSettings({ ...options, tls }, add, seen)?.evidence ?? "",
    /^n1 has no certificate \/pki\/n\.crt/,
  );
  assert.equal(unwritableSettings(options, add, seen), undefined);
});

Deno.test("a node that would start as a proxy does not join, unless its release ignores that setting", () => {
  const refusalOn = (installed: string, value: string) =>
    unwritableSettings(options, add, seeing({ settings: { ETCD_PROXY: value }, installed }));
  assert.match(refusalOn("3.5.30", "on")?.evidence ?? "", /would start as a proxy .*\(ETCD_PROXY\)/);
  assert.equal(refusalOn("3.5.30", "off"), undefined);
  assert.equal(refusalOn("3.6.17", "on"), undefined);
});

const bootstrap: Change = { case: "bootstrap", nodes: [n1], token: "t" };

Deno.test("a bootstrap is refused if flags contradict it, or would repeat it at later starts", () => {
  for (
    const [flag, value] of [
      ["--initial-cluster", "n1=http://a:2380"],
      ["--initial-cluster-state", "new"],
      ["--initial-cluster-state", "existing"],
      ["--name", "other"],
      ["--data-dir", "/elsewhere"],
      ["--listen-peer-urls", "http://a:1"],
    ] as const
  ) {
    const refusal = on({ [flag]: value }, bootstrap);
    assert.equal(refusal?.rule, "node");
    assert.match(refusal?.evidence ?? "", new RegExp(`etcd.service on n1 passes ${flag}=${value} to etcd`));
    assert.match(refusal?.unblock ?? "", new RegExp(`remove ${flag} from`));
  }
  const quota = { "--quota-backend-bytes": "1", "--name": "n1", "--data-dir": options.dataDir };
  assert.equal(on(quota, bootstrap, { ETCD_QUOTA_BACKEND_BYTES: "2" }), undefined);
});

Deno.test("a bootstrap is refused if etcd ignores variables", () => {
  assert.match(
    on({ "--config-file": "/etc/e.yaml" }, bootstrap)?.evidence ?? "",
    /config file \/etc\/e\.yaml/,
  );
  assert.match(on({ ETCD_CONFIG_FILE: "/etc/e.yaml" }, bootstrap)?.evidence ?? "", /config file/);
  assert.equal(on({ unread: "/etc/default/etcd" }, bootstrap), undefined, "a start script may read it");
});

// https://github.com/etcd-io/etcd/issues/3082
Deno.test("a bootstrap is refused if etcd would exit because it uses discovery", () => {
  for (const setting of ["ETCD_DISCOVERY", "ETCD_DISCOVERY_SRV", "ETCD_DISCOVERY_ENDPOINTS", "--discovery"]) {
    const refusal = on({ [setting]: "https://example.org/token" }, bootstrap);
    assert.ok(refusal?.unblock.startsWith(`remove ${setting} from `));
    assert.doesNotMatch(JSON.stringify(refusal), /example/, "the token is a secret");
  }
  assert.equal(on({ ETCD_DISCOVERY: "" }, bootstrap), undefined);
});
