/** Tests when an upgrade step can restore the previous binary, and when it cannot. */
import assert from "node:assert/strict";
import type { Change } from "../../../../src/model/runs/change.ts";
import { memberOn } from "../../../../src/model/facts/observation.ts";
import { etcd } from "../../../../plugins/etcd/mod.ts";
import { evaluate } from "../../../../src/playbook/dsl/evaluate.ts";
import { renderCommand } from "../../../../src/playbook/dsl/render.ts";
import { sampleNode } from "../../../../src/plan/sample.ts";
import { cluster, host, type Over, target } from "../../../unit/core_samples.ts";
import { options } from "../../../unit/etcd/options.ts";

const t = target("n1 n2 n3");
const { tls: _tls, ctlEnv: _env, ...plain } = options;
const hash = "0".repeat(64);
const archives = { "3.6.17": `${hash}  /srv/3.6.17`, "3.6.18": `${hash} /srv/3.6.18` };
const service = etcd.bind({ name: "kv", options: { ...plain, archives }, nodes: t.nodes });

const stepsOf = (...of: Parameters<typeof context>) => context(...of).steps;

/** Returns the context for the steps of a change on n3. `others` has the versions that n1 and n2 run. */
function context(
  change: "upgrade" | "downgrade" | "repairCrashed" | "repairConfig",
  others: string,
  over: NonNullable<Over["nodes"]>[string],
  to = "3.6.17",
  joinTimeoutMs = 1,
) {
  const versions = others.split(" ");
  const seen = cluster(t, "n1 n2 n3", {
    members: { n1: { version: versions[0] }, n2: { version: versions[1] }, n3: { version: "3.5.33" } },
    nodes: { n3: over },
  });
  const [member, node] = [memberOn(seen, "n3") ?? assert.fail(), host("n3")];
  const from = change === "downgrade" ? "3.7.4" : "3.5.33";
  let of: Change;
  if (change === "repairCrashed") of = { case: change, member, node };
  else if (change === "repairConfig") {
    of = { case: change, member, node, settings: { ETCD_LOG_LEVEL: "debug" }, latchOnly: false };
  } else of = { case: change, member, node, from, to };
  return { seen, steps: service.steps(of, { seen, desired: t.desired, backup: true, joinTimeoutMs }) };
}
const ids = (steps: ReturnType<typeof stepsOf>) => steps.map((s) => s.id.split(":")[0]).join(" ");
const goesBack = (steps: ReturnType<typeof stepsOf>) => steps.some((s) => s.undo !== undefined);
const old = { installed: "3.5.33" };

Deno.test("the first member's upgrade checks all nodes, takes a snapshot, and is reverted if it does not start", () => {
  const steps = stepsOf("upgrade", "3.5.33 3.5.33", old);
  assert.equal(
    ids(steps),
    "room room room check-data check-data check-data snapshot fetch-snapshot bring install agreed record-voters hand-over restart wait-all works",
  );
  assert.ok(goesBack(steps));
});

Deno.test("only the upgrade to 3.6 rewrites each voter's entry, with its current URLs", () => {
  const { seen, steps } = context("upgrade", "3.5.33 3.5.33", old);
  const record = steps.find((s) => s.id === "record-voters");
  assert.ok(record?.action.do === "run");
  const id = memberOn(seen, "n1")?.id;
  const moved = {
    ...seen,
    members: seen.members.map((m) => m.id === id ? { ...m, peerUrls: ["http://a:1", "http://b:1"] } : m),
  };
  const command = renderCommand(
    record.action.command,
    (late) => late.late === "derived" ? service.derived(late.key, moved, t.desired) ?? "" : "",
  );
  assert.ok(command.includes(`member update ${id} --peer-urls=http://a:1,http://b:1 && `), command);
  assert.doesNotMatch(ids(stepsOf("upgrade", "3.5.33 3.5.33", old, "3.5.34")), /record/);
});

Deno.test("a restart for settings that starts an installed 3.6 is checked like an upgrade", () => {
  const steps = (installed: string, others: string) => ids(stepsOf("repairConfig", others, { installed }));
  for (const others of ["3.5.33 3.5.33", "3.6.17 3.6.17"]) {
    assert.match(steps("3.6.17", others), /^check-data check-data check-data record-voters .*restart/);
    assert.doesNotMatch(steps("3.5.33", others), /check-data|record/);
  }
});

Deno.test("the former binaries are deleted once the last upgraded member has served", () => {
  const steps = stepsOf("upgrade", "3.6.17 3.6.18", old);
  assert.equal(
    ids(steps),
    "check-data bring install record-voters hand-over restart wait-all clean clean clean",
  );
  const restart = steps.find((s) => s.id === "restart:n3");
  assert.match(restart?.title ?? "", /3\.5 cannot start after this/);
  const back = restart?.undo && renderCommand(restart.undo.command, () => assert.fail());
  assert.match(
    back ?? "",
    /downgrade validate 3\.4 && etcd_put_back/,
    "only while the cluster version is 3.5",
  );
});

Deno.test("with mixed patch releases, the minor version decides which member is first and last", () => {
  assert.match(ids(stepsOf("upgrade", "3.6.17 3.6.17", old, "3.6.18")), /^check-data bring .* clean$/);
  assert.match(ids(stepsOf("upgrade", "3.6.17 3.5.33", old, "3.6.18")), /^check-data bring .* works$/);
});

Deno.test("after a run died past the installation, the next run restarts the member and can still revert", () => {
  const steps = stepsOf("upgrade", "3.6.17 3.5.33", {
    installed: "3.6.17",
    details: { former: "3.5.33" },
  });
  assert.equal(ids(steps), "check-data record-voters hand-over restart wait-all works");
  assert.ok(goesBack(steps));
});

Deno.test("a binary that an operator installed is not reverted, not even to one of an earlier upgrade", () => {
  const theirs = stepsOf("upgrade", "3.6.17 3.5.33", { installed: "3.6.17" });
  assert.ok(!goesBack(theirs));
  assert.match(ids(theirs), /^starts-it .* restart /, "else the restart might change nothing");
  const before = { installed: "3.6.17", details: { former: "3.4.45" } };
  assert.ok(!goesBack(stepsOf("upgrade", "3.6.17 3.5.33", before)));
});

Deno.test("a member that crashed in its upgrade is reverted while another still runs the former version", () => {
  const crashed = { installed: "3.6.17", details: { former: "3.5.33" }, process: "no" } as const;
  assert.ok(goesBack(stepsOf("repairCrashed", "3.5.33 3.5.33", crashed)));
  assert.ok(
    !goesBack(stepsOf("repairCrashed", "3.6.17 3.6.17", crashed)),
    "it has worked, and the others, too",
  );
  assert.ok(!goesBack(stepsOf("repairCrashed", "3.5.33 3.5.33", { ...crashed, details: {} })));
});

Deno.test("one member's new binary does not prevent the return of a quorum that was lost in an upgrade", () => {
  const restart = (n3: NonNullable<Over["nodes"]>[string], n1 = "3.5.33") => {
    const off = { process: "no", view: undefined } as const;
    const nodes = { n1: { ...off, installed: n1 }, n2: { reached: false, ...off }, n3: { ...off, ...n3 } };
    const seen = { ...cluster(t, "n1 n2 n3", { state: "lost", nodes }), members: [] };
    const steps = service.steps({ case: "restart", nodes: [host("n1"), host("n3")] }, {
      seen,
      desired: t.desired,
      backup: true,
      joinTimeoutMs: 1,
    });
    return steps.flatMap(({ id, undo }) =>
      undo === undefined
        ? []
        : `${id} ${undo.effect.does} ${renderCommand(undo.command, () => assert.fail()).split(" ")[0]}`
    );
  };
  const upgraded = { installed: "3.6.17", details: { former: "3.5.33" } };
  assert.deepEqual(restart(upgraded), ["start:n3 starts etcd_put_back_unless_up"]);
  assert.deepEqual(restart(upgraded, "3.6.17"), [], "the cluster may go by 3.6");
  assert.deepEqual(restart({ installed: "3.5.33" }), []);
});

Deno.test("an archive is a line of sha256sum, with one space or two, or with a star", () => {
  const put = (line: string) => {
    const bound = etcd.bind({
      name: "kv",
      options: { ...plain, archives: { "3.6.17": line } },
      nodes: t.nodes,
    });
    const seen = cluster(t, "n1 n2 n3", { nodes: { n3: old } });
    const [member, node] = [memberOn(seen, "n3") ?? assert.fail(), host("n3")];
    const of: Change = { case: "upgrade", member, node, from: "3.5.33", to: "3.6.17" };
    const steps = bound.steps(of, { seen, desired: t.desired, backup: true, joinTimeoutMs: 1 });
    const action = steps.find((s) => s.id.startsWith("bring"))?.action;
    return action?.do === "put" ? [action.sha256, action.from] : [];
  };
  for (const between of ["  ", " ", " *"]) assert.deepEqual(put(`${hash}${between}/srv/a`), [hash, "/srv/a"]);
});

Deno.test("the files of all later versions on the way are checked before the first member changes", async () => {
  const folder = await Deno.makeTempDir();
  try {
    await Deno.writeTextFile(`${folder}/a b`, "abc");
    const sum = "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad";
    const checked = async (version: string, line: string, others = "3.4.36") => {
      const archives = {
        "3.5.33": `${hash}  /srv/none`,
        "3.6.4": `${hash}  /srv/old`,
        "3.6.17": line,
        "3.7.4": `${hash}  /srv/none`,
      };
      const bound = etcd.bind({ name: "kv", options: { ...plain, archives }, nodes: t.nodes, version });
      const seen = cluster(t, "n1 n2 n3", { members: { n1: { version: others }, n2: { version: others } } });
      const [member, node] = [memberOn(seen, "n3") ?? assert.fail(), host("n3")];
      const of: Change = { case: "upgrade", member, node, from: "3.4.36", to: "3.5.33" };
      const steps = bound.steps(of, { seen, desired: t.desired, backup: true, joinTimeoutMs: 1 });
      const step = steps.find((s) => s.id === "archives");
      if (step?.action.do !== "run") return undefined;
      assert.equal(steps.indexOf(step), 0);
      const { code, stdout } = await new Deno.Command("sh", {
        args: ["-c", renderCommand(step.action.command, () => "")],
        stderr: "null",
      }).output();
      return `${code} ${new TextDecoder().decode(stdout).trim()}`;
    };
    assert.equal(await checked("3.6", `${sum}  ${folder}/a b`), "0 ");
    assert.equal(await checked("3.6", `${hash}  ${folder}/a b`), `1 ${folder}/a b: FAILED`);
    assert.equal(await checked("3.6", `${sum}  ${folder}/none`), `1 ${folder}/none: FAILED open or read`);
    assert.match(await checked("3.7.4", `${sum}  ${folder}/a b`) ?? "", /^1 .*none: FAILED/);
    assert.equal(await checked("3.5", "no line"), undefined, "there is no further version on the way");
    assert.equal(
      await checked("3.6", `${hash}  /srv/none`, "3.5.33"),
      undefined,
      "it is not the first member",
    );
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
});

Deno.test("a 3.6 node joins a 3.5 cluster only if the data cannot make other members exit", () => {
  const joining = (installed: string, running: string) => {
    const on = target("n1 n2 n3 n4");
    const members = Object.fromEntries(["n1", "n2", "n3"].map((n) => [n, { version: running }]));
    const seen = cluster(on, "n1 n2 n3", { members, nodes: { n4: { installed } } });
    const bound = etcd.bind({ name: "kv", options: plain, nodes: on.nodes });
    const of: Change = { case: "add", node: host("n4") };
    const steps = bound.steps(of, { seen, desired: on.desired, backup: true, joinTimeoutMs: 1 });
    return steps.filter((s) => s.id.startsWith("check-data")).map((s) => s.id).join(" ");
  };
  assert.equal(joining("3.6.17", "3.5.33"), "check-data:n1 check-data:n2 check-data:n3");
  assert.equal(joining("3.5.33", "3.5.33"), "");
  assert.equal(joining("3.6.17", "3.6.17"), "");
});

Deno.test("a downgrade installs the older binary only after all data is converted, and can be reverted", () => {
  const new7 = { installed: "3.7.4" };
  const first = stepsOf("downgrade", "3.7.4 3.7.4", new7);
  assert.equal(
    ids(first),
    "room room room snapshot fetch-snapshot bring go-back wait-stored install hand-over restart wait-all works",
  );
  assert.ok(goesBack(first));
  assert.equal(
    ids(stepsOf("downgrade", "3.6.17 3.7.4", new7)),
    "bring install hand-over restart wait-all works",
  );
  const last = stepsOf("downgrade", "3.6.17 3.6.17", new7);
  assert.equal(ids(last), "bring install hand-over restart wait-all clean clean clean");
  assert.ok(goesBack(last), "a later version joins at any time");
});

Deno.test("a downgrade does not accept the data format that members reported before it was enabled", () => {
  const { action } = stepsOf("downgrade", "3.7.4 3.7.4", { installed: "3.7.4" })
    .find((s) => s.id === "wait-stored") ?? assert.fail();
  assert(action.do === "wait");
  const converted = { stored: "3.6.0", downgrade: "3.6.0" };
  const answerFor = (details: Record<string, string>) => {
    const done = { settings: {}, details: converted };
    const nodes = { n1: done, n2: { settings: {}, details }, n3: done };
    return evaluate(action.until, cluster(t, "n1 n2 n3", { nodes }), new Map());
  };
  assert.equal(answerFor({ stored: "3.6.0" }), "no");
  assert.equal(answerFor({ stored: "3.7.0", downgrade: "3.6.0" }), "no");
  assert.equal(answerFor(converted), "yes");
});

Deno.test("a resumed downgrade asks a member whether it is enabled, and not a spare", () => {
  const on = target("n2 n3 n4", "n1 n2 n3 n4");
  const later = { installed: "3.6.17" };
  const members = Object.fromEntries(["n2", "n3", "n4"].map((n) => [n, { version: "3.6.17" }]));
  const seen = cluster(on, "n2 n3 n4", { members, nodes: { n1: later, n2: old, n3: later, n4: later } });
  const member = memberOn(seen, "n2") ?? assert.fail();
  const of: Change = { case: "downgrade", member, node: host("n2"), from: "3.6.17", to: "3.5.33" };
  const steps = etcd.bind({ name: "kv", options: plain, nodes: on.nodes })
    .steps(of, { seen, desired: on.desired, backup: true, joinTimeoutMs: 1 });
  assert.deepEqual(
    steps.find((s) => s.id === "go-back:n2")?.unless,
    { ask: "setting", node: "n3", key: "downgrade", is: "3.5.0" },
  );
});

Deno.test("an upgrade cancels an unfinished downgrade", () => {
  const steps = stepsOf("upgrade", "3.6.17 3.7.4", { ...old, details: { downgrade: "3.6.0" } }, "3.7.4");
  assert.match(ids(steps), /^cancel /);
});

Deno.test("a new binary that hangs unnoticed by systemd gets the same timeout as a visible start", () => {
  const waits = (age: string) => {
    const details = { former: "3.5.33", age: age };
    const unit = { ...sampleNode("n3").unit, active: "active" } as const;
    const runs = { installed: "3.6.17", details, process: "yes", unit } as const;
    const steps = stepsOf("repairCrashed", "3.5.33 3.5.33", runs, "3.6.17", 60_000);
    return steps.find((s) => s.id === "wait-all")?.timeoutMs;
  };
  assert.equal(waits("20"), 40_000);
  assert.equal(waits("3600"), 5_000);
});
