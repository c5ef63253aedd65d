/** Secrets that a service repeats in its log without their names do not leave the node. */
import assert from "node:assert/strict";
import { shellFor } from "../../../src/node/shell.ts";
import { Host } from "../../unit/node/host.ts";

/** The end of a log with these lines, as a failed start prints it. */
async function quoted(...lines: readonly string[]): Promise<readonly string[]> {
  await using host = new Host();
  const config = host.write(
    "etc/kv.properties",
    'store.password = p4$$.w*rd[1]\\&/(x\r\njaas=Module required password="two words";\nssl.key=/etc/kv/key.pem\n' +
      "node.name=kv-production-01\n#old.password=commented\nuse.token=true\nadmin.password=raft\n",
  );
  host.unit({
    FragmentPath: host.write(
      "units/kv.service",
      `Environment="DB_PASSWORD=correct horse" NOTE=c2VjcmV0MTIzNDU2==\nSetCredential=login:swordfish
ExecStart=/bin/kv --token hunter2 --proxy=http://me:letmein@proxy -px1y2z3a4b5c6d7 ${config}`,
    ),
    EnvironmentFiles: `${host.write("etc/kv", "API_KEY='opensesame'")} (ignore_errors=yes)`,
  });
  host.program("journalctl", `cat ${host.write("log", lines.join("\n"))}\n`);
  const { out, err } = await host.sh(`${shellFor("sv_logs", "")}unit=kv.service\nsv_logs kv.service 1\n`);
  assert.equal(err, "");
  return out.trimEnd().split("\n");
}

Deno.test("secrets of the unit, its variables, its command line and its settings are hidden", async () => {
  const secrets = [
    ...["correct horse", "c2VjcmV0MTIzNDU2==", "swordfish", "hunter2", "letmein", "x1y2z3a4b5c6d7"],
    ...["opensesame", "p4$$.w*rd[1]\\&/(x", "two words", "raft"],
  ];
  const line = (words: readonly string[]) => `cannot use ${words.join(", or ")}.`;
  assert.deepEqual(await quoted(line(secrets)), [line(secrets.map(() => "(hidden)"))]);
});

Deno.test("masking leaves names, paths, switches and parts of other words unchanged", async () => {
  const lines = ["kv-production-01 cannot read /etc/kv/key.pem: true", "org.raft.Log: draft is commented"];
  assert.deepEqual(await quoted(...lines), lines);
});
