/** Causes outside the unit and its settings: systemd's environment, other units, called scripts and mounts. */
import assert from "node:assert/strict";
import { differencesOf } from "../../../../src/features/diagnosis/differences.ts";
import { withoutSecret } from "../../../../src/features/diagnosis/fact.ts";
import functions from "../../../../src/features/diagnosis/gather.sh" with { type: "text" };
import { hostStateOf } from "../../../../src/features/diagnosis/host_state.ts";
import { Secrets } from "../../../../src/features/diagnosis/secrets.ts";
import { differences, host, NOW_MS } from "../../../unit/features/diagnosis/answers.ts";
import { shellFor } from "../../../../src/node/shell.ts";

/** Runs the commands with the functions of gather.sh, in an empty directory. */
async function printed(commands: string): Promise<string> {
  const cwd = await Deno.makeTempDir();
  try {
    const args = [
      "-c",
      `${shellFor("quorate_mask_secrets", "")}${functions}\nquorate_read() { cat "$1"; }\n${commands}`,
    ];
    return new TextDecoder().decode((await new Deno.Command("sh", { args, cwd }).output()).stdout);
  } finally {
    await Deno.remove(cwd, { recursive: true });
  }
}

Deno.test("systemd's environment is compared, but not with a host or a record that lacks it", () => {
  const own = { environment: "PATH=/bin\nOPTIONS=$'-XX:+One -XX:+Two'" };
  assert.deepEqual(differences(own, () => ({ environment: "PATH=/bin" })), [
    "in systemd's global environment, OPTIONS is -XX:+One -XX:+Two (n1, n2: not set)",
  ]);
  assert.deepEqual(differences(own, () => ({ environment: "" }), {}), []);
});

Deno.test("secrets in systemd's environment and checksums of scripts are neither shown nor stored", () => {
  const answers = (word: string, sum: number) => ({
    environment: `TOKEN=${word}\nhttp_proxy=http://ann:${word}@proxy\nOPTIONS=$'-Dpassword=${word} ${word}'`,
    files: "@@ named\n/opt/env.sh|root:root|700|regular file|20|1|1",
    checksums: `${sum} 20 /opt/env.sh`,
  });
  const own = answers("hunter22", 987654);
  const shown = differences(own, () => answers("other", 1));
  const stored = hostStateOf(host(3, own), new Secrets([])).facts.map(withoutSecret);
  assert.equal(shown.length, 5);
  assert.doesNotMatch(JSON.stringify([shown, stored]), /hunter22|987654/);
});

Deno.test("another unit is reported only if it has started or stopped since the healthy state", () => {
  const own = { services: "ssh.service\nweb.service\nreaper.timer\nuser@0.service" };
  const peer = () => ({ services: "ssh.service\nkv.service" });
  assert.deepEqual(differences(own, peer, { services: "ssh.service\nkv.service\nweb.service" }), [
    "the unit reaper.timer is active (n1, n2, and when last healthy: not active)",
  ]);
  assert.deepEqual(differences(own, peer), []);
});

Deno.test("the scripts that a start script calls are examined", async () => {
  const paths = await printed(
    `printf '#!/bin/sh\\n. $base/absent.sh; exec $base/run.sh' >start; chmod +x start
    touch run.sh other.sh; echo "ExecStart={ path=$PWD/start" >.definition; unit=kv dir=$PWD/data
    diagnosis_settings; cat .paths`,
  );
  assert.deepEqual(paths.match(/\w+\.sh$/gm), ["run.sh"]);
});

Deno.test("a missing data directory has the disk of its nearest parent", async () => {
  assert.match(await printed("dir=$PWD/lost/data; diagnosis_disks"), /lost\/data\|\d+ /);
});

Deno.test("the mount of a path that an error names ranks above the files that it hides", () => {
  const state = (number: number, mount: string, file: string) =>
    hostStateOf(
      host(number, {
        disks: `/srv/kv|4096 100000 90000 100 90|${mount} rw`,
        files: `@@ named\n/srv/kv|${file}`,
      }),
      new Secrets([]),
    );
  const [first] = differencesOf({
    own: state(3, "/srv xfs", "missing|"),
    peers: [1, 2].map((n) => state(n, "/ ext4", "kv:kv|700|directory|1|1|1")),
    errors: "/srv/kv does not exist",
    nowMs: NOW_MS,
  }).toSorted((a, b) => b.score - a.score);
  assert.equal(first?.text, "mount of /srv/kv is xfs on /srv (n1, n2: ext4 on /)");
});

Deno.test("a recorded checksum that is now masked is not reported as a change", () => {
  const file = (mode: number, checksum = 7) => ({
    files: `@@ named\n/opt/run|root:root|${mode}|regular file|900000|1|1`,
    checksums: `${checksum} 900000 /opt/run`,
  });
  assert.match(differences(file(755, 8), undefined, file(755)).join(), /other content/);
  // Only the checksum of an executable file is shown.
  assert.deepEqual(differences(file(644), undefined, file(755)), [
    "/opt/run is owned by root:root, mode 644 (when last healthy: owned by root:root, mode 755)",
  ]);
});
