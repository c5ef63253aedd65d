/** `maintain --pause` and `--resume`, while no host answers. */
import assert from "node:assert/strict";
import { emptyFolder, unreachable } from "../../files/cli/run.ts";

const PAUSE = ["maintain", "metadata", "--pause", "--for", "2h", "--reason"];
const REASON = `<b>it's</b> "$(echo a)" & \`b\``;
const flat = ({ out, err }: { out: string; err: string }): string => (out + err).replaceAll(/\s+/g, " ");

emptyFolder.test("a pause works without any host, names the nodes that lack it, and shows in status", async ({ run, write }) => {
  await write("quorate.yaml", unreachable);
  const status = async () => JSON.parse((await run("status", "-o", "json")).out).services[0];
  assert.match(flat(await run(...PAUSE, REASON, "--dry-run")), /metadata would be paused until/);
  assert.equal((await status()).paused, undefined);

  const stated = await run(...PAUSE, REASON);
  assert.equal(stated.code, 0);
  assert.match(flat(stated), /the pause is not stored on n1, n2, n3: no answer/);
  const { paused, pause } = await status();
  assert.partialDeepStrictEqual({ paused, pause }, {
    paused: true,
    pause: { reason: REASON, overdue: false },
  });
  assert.equal(Date.parse(pause.until) - Date.parse(pause.since), 7_200_000);
  for (const command of ["status", "plan", "journal"]) {
    assert.ok(flat(await run(command)).includes(REASON), command);
  }
  const { out: page } = await run("status", "-o", "html");
  assert.ok(page.includes("$(echo a)") && !page.includes("<b>it"));

  assert.match(
    flat(await run("maintain", "metadata", "--resume", "--dry-run")),
    /pause of metadata would end/,
  );
  const ended = await run("maintain", "metadata", "--resume", "-o", "json");
  const lacking = ["n1", "n2", "n3"];
  assert.deepEqual(JSON.parse(ended.out), { service: "metadata", paused: false, storedOn: [], lacking });
  assert.equal((await status()).paused, undefined);
  assert.match(flat(await run("maintain", "metadata", "--resume")), /metadata has no pause to end/);
});

emptyFolder.test("--resume says so if the config keeps the service paused", async ({ run, write }) => {
  await write("quorate.yaml", unreachable.replace("stabilize: 100ms", "paused: true"));
  const ended = await run("maintain", "metadata", "--resume", "-o", "json");
  assert.match(flat(ended), /stays paused, because the config has `policy.paused: true`/);
  assert.equal(JSON.parse(ended.out).paused, true);
});

emptyFolder.test("a wrong use of --pause or --resume is a usage error, and pauses nothing", async ({ run, write }) => {
  await write("quorate.yaml", unreachable);
  const mistakes: readonly (readonly [readonly string[], RegExp])[] = [
    [["maintain", "metadata", "--pause", "--for", "2h"], /needs a time and a reason/],
    [["maintain", "metadata", "--pause", "--reason", "a"], /needs a time and a reason/],
    [[...PAUSE, " "], /needs a time and a reason/],
    [[...PAUSE, "a\nb"], /one line/],
    [[...PAUSE, "a".repeat(201)], /at most 200/],
    [[...PAUSE, "a", "--", "reboot"], /no command/],
    [[...PAUSE, "a", "--resume"], /To end it: quorate maintain metadata --resume/],
    [["maintain", "metadata", "--resume", "--for", "1h"], /cannot be combined/],
    [["maintain", "n2", "--resume"], /n2 is a node, not a service/],
    [["maintain", "other", "--resume"], /service other/],
    [["maintain", "metadata", "--for", "1h"], /metadata is a service, not a node\. To pause it/],
    [["maintain", "metadata", "--done"], /To end its pause: quorate maintain metadata --resume/],
  ];
  for (const [args, message] of mistakes) {
    const refused = await run(...args);
    assert.equal(refused.code, 64, args.join(" "));
    assert.match(flat(refused), message);
  }
  assert.equal(JSON.parse((await run("status", "-o", "json")).out).services[0].paused, undefined);
});

emptyFolder.test("a pause that can be stored nowhere fails, and says so", async ({ run, write, dir }) => {
  await write("quorate.yaml", unreachable);
  await write("file", "");
  const stated = await run(...PAUSE, "a", "--state", `${dir}/file`);
  assert.equal(stated.code, 1);
  assert.match(flat(stated), /nothing was stored: cannot write .*; n3: no answer/);
  assert.doesNotMatch(flat(stated), /is paused|To end the pause|later run/);
});
