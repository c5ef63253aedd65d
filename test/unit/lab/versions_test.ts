/** Tests which etcd versions a test host can run, and where each version comes from. */
import assert from "node:assert/strict";
import { etcdVersion, laterEtcd } from "../../hosts/versions.ts";

Deno.test("the lab maps a minor version to its newest pinned patch, and accepts exact versions from 3.5 on", () => {
  const names = ["3.4", "3.5", "3.6", "3.7", "3.5.12", "3.6.0"].map((text) =>
    laterEtcd(etcdVersion(text))?.name
  );
  assert.deepEqual(names.slice(0, 2), [undefined, "etcd-3.5"]);
  assert.match(`${names[2]} ${names[3]}`, /^etcd-3\.6\.\d+ etcd-3\.7\.\d+$/);
  assert.deepEqual(names.slice(4), ["etcd-3.5.12", "etcd-3.6.0"]);
});

Deno.test("the lab rejects a version that it cannot provide", () => {
  for (const text of ["", "3", "3.8", "3.4.23", "v3.5.12", "3.5.12; true", "4.0.0"]) {
    assert.equal(etcdVersion(text), undefined, text);
  }
});
