/** A configured protection that stops working is an incident, with an alert, a metric and exit code 3 from `status --check`. */
import assert from "node:assert/strict";
import { parse, stringify } from "yaml";
import { builtExecutable } from "../hosts/executable.ts";
import { until } from "../hosts/mod.ts";
import type { Message } from "../../src/alerts/message.ts";
import type { StatusDocument } from "../../src/features/status/json_and_exit_code.ts";
import { tls } from "./certs_etcd_kit.ts";
import { DATA, Site } from "./kit.ts";
import { editConfig, THREE } from "./managed.ts";
import { furtherStep, long } from "./scope.ts";

const LIMIT_MS = 240_000;
const NODES = [...THREE, "n4"];

const messagesIn = (text: string): readonly Message[] =>
  text.split("\n").filter((line) => line !== "").map((line) => JSON.parse(line));
const gist = (all: readonly Message[]): readonly string[] =>
  all.map(({ kind, protection }) => `${kind} ${protection ?? "service"}`);

Deno.test("a protection that stops working is an incident of its own", async (test) => {
  await using site = await Site.up("protections", { hosts: long ? 5 : 4 });
  const { lab } = site;
  const log = `${lab.dir}/alerts`;
  const textfile = `${lab.dir}/quorate.prom`;
  const config = site.config(THREE, {
    nodes: NODES,
    spares: ["n4"],
    options: long ? { tls: { ...tls, issue: { ca: "pki" } } } : {},
    policy: { alertAfter: "0s", replaceAfter: "1h", deadAfter: "1s" },
  });
  if (long) await site.exits(config, 0, `ca init ${lab.dir}/pki`);
  await site.apply(config);
  editConfig(
    config,
    (_, all) =>
      Object.assign(all, { alerts: { command: ["/usr/bin/tee", "-a", log] }, metrics: { textfile } }),
  );

  /** Runs `apply` this many times, and returns the alerts sent. */
  const alertsOf = async (runs: number): Promise<readonly Message[]> => {
    Deno.writeTextFileSync(log, "");
    for (let run = 0; run < runs; run++) await site.quorate(config, "apply");
    const all = messagesIn(Deno.readTextFileSync(log));
    for (const { text } of all) console.log(text);
    return all;
  };
  /** The alerts of the first run that sends any, and of the run after it. */
  const nextAlerts = async (): Promise<readonly Message[]> => {
    let first: readonly Message[] = [];
    await until("an alert is sent", async () => (first = await alertsOf(1)).length > 0, LIMIT_MS);
    return [...first, ...await alertsOf(1)];
  };
  const status = async (code: number): Promise<string> => {
    const text = await site.prints(config, code, "status --check");
    console.log(text);
    return text;
  };
  const metric = (name: string): string | undefined =>
    Deno.readTextFileSync(textfile).split("\n").find((line) => line.startsWith(name))?.split(" ")[1];
  const brokenMetric = (protection: string) =>
    metric(`quorate_protection_broken{service="metadata",protection="${protection}"}`);
  /** Expects one alert, the metric and the exit code after `cause`, and one more alert after `cure`. */
  const incident = async (protection: string, shown: RegExp, cause: () => unknown, cure: () => unknown) => {
    await cause();
    const opened = await nextAlerts();
    assert.deepEqual([gist(opened), brokenMetric(protection)], [[`refusal ${protection}`], "1"]);
    assert.match(opened[0]?.details ?? "", shown);
    assert.match(await status(3), shown);
    await cure();
    assert.deepEqual(gist(await nextAlerts()), [`recovery ${protection}`]);
    assert.notEqual(brokenMetric(protection), "1");
  };

  await test.step("working protections send nothing", async () => {
    assert.deepEqual([await alertsOf(1), brokenMetric("spares"), metric("quorate_spares_ready")], [
      [],
      "0",
      "1",
    ]);
    assert.match(await status(0), /^ {2}spares +n4 ready$/m);
  });

  await furtherStep(
    test,
    "a dead spare and a missing CA neither hide nor resolve each other",
    () =>
      incident(
        "spares",
        /the spare n4 could not replace a member: n4 cannot be reached/,
        () => lab.kill("n4"),
        async () => {
          const [there, away] = [`${lab.dir}/pki`, `${lab.dir}/pki.away`];
          await incident("ca", /pki\/ca\.crt does not exist/, () => Deno.rename(there, away), async () => {
            await lab.must("n3", "systemctl mask --now etcd");
            assert.deepEqual(gist(await nextAlerts()), ["refusal service"]);
            await lab.must("n3", "systemctl unmask etcd");
            const ended = await nextAlerts();
            assert.deepEqual(gist(ended), ["recovery service"]);
            assert.match(
              ended[0]?.text ?? "",
              /Still open: the spare n4 is not ready; no certificate can be issued/,
            );
            await Deno.rename(away, there);
          });
          assert.equal(brokenMetric("spares"), "1");
          await lab.boot("n4");
        },
      ),
  );

  await furtherStep(test, "a CA key that cannot be used is found before a renewal needs it", () => {
    const key = `${lab.dir}/pki/ca.key`;
    return incident(
      "ca",
      /other users have access to the CA key/,
      () => Deno.chmod(key, 0o644),
      () => Deno.chmod(key, 0o600),
    );
  });

  await furtherStep(
    test,
    "a readiness check that fails",
    () =>
      incident("readiness", /repair would fail on n3: .*notes\.txt/, async () => {
        await lab.must("n3", `touch ${DATA}/notes.txt`);
        // Rewrite the config, because the checks run only daily and after a config change.
        editConfig(config, () => {});
      }, () => lab.must("n3", `rm ${DATA}/notes.txt`)),
  );

  await furtherStep(
    test,
    "a client certificate that has expired, until it is no longer tracked",
    () =>
      incident("clientCertificates", /the client certificate app expired/, async () => {
        const brief = `${lab.dir}/brief.yaml`;
        await Deno.copyFile(config, brief);
        editConfig(brief, (service) => service.options.tls.issue.lifetime = "3s");
        await site.exits(brief, 0, `certs client metadata app --out ${lab.dir}/app`);
        await until(
          "it has expired",
          async () => /client .* expired .*app$/m.test(await site.prints(config, 0, "certs")),
        );
      }, async () => {
        assert.match(await site.prints(config, 64, "certs untrack metadata ../app"), /tracked: app/);
        await site.exits(config, 0, "certs untrack metadata app");
      }),
  );

  await furtherStep(test, "a copy that fails", async () => {
    const copies = `${lab.dir}/copies`;
    await incident("copies", /the copy to \S+ failed/, async () => {
      await Deno.writeTextFile(copies, "");
      editConfig(config, (service) => service.policy.backup = { every: "1d", copyTo: [copies] });
    }, async () => {
      await Deno.remove(copies);
      await Deno.mkdir(copies);
      await Deno.writeTextFile(`${copies}/.quorate-copies`, "");
    });
    editConfig(config, (service) => service.policy.backup = { every: false });
  });

  await furtherStep(test, "the alert for a failed start quotes the service's error", async () => {
    await lab.must(
      "n3",
      `systemctl stop etcd; systemd-run -q --unit=other perl -MIO::Socket::INET -e \\
      '@ARGV = IO::Socket::INET->new(LocalPort => 2380, Listen => 9, ReuseAddr => 1); sleep'
      until ss -ltn | grep -q :2380; do sleep 0.1; done`,
    );
    const [sent] = await nextAlerts();
    await lab.must("n3", "systemctl stop other");
    await site.applied(config, LIMIT_MS);
    assert.match(sent?.text ?? "", /address already in use/);
  });

  await furtherStep(
    test,
    "an installed scheduler that stops, or cannot write its metrics",
    () => installed(site, config),
  );

  await test.step("the wait for a spare needs nobody, and the dead host is one message", async () => {
    await lab.kill("n2");
    await until("n2 counts as down", async () => {
      assert.deepEqual(await alertsOf(1), []);
      return /replaces it in/.test(await site.prints(config, 0, "status"));
    }, LIMIT_MS);
    assert.match(await status(5), /Problem +n2 [^]*waiting; no operator is needed/);
    const page = await site.prints(config, 0, "status -o html");
    assert.match(page, /<h1>.*n2 is down.*\n.*1 waiting/);
    assert.equal(page.match(/class="problem.*n2/g)?.length, 1, page);

    editConfig(config, (service) => service.policy.replaceAfter = "2s");
    const sent = await nextAlerts();
    assert.deepEqual(gist(sent), ["refusal spares"]);
    assert.match(sent[0]?.text ?? "", /No spare is left\..* n2, which is down.* Completed: replace n2→n4\./);
    assert.equal(metric("quorate_spares_ready"), "0");
    await status(3);
    const { services }: StatusDocument = JSON.parse((await site.exits(config, 0, "status -o json")).out);
    const spares = services[0]?.protections?.find(({ name }) => name === "spares");
    assert.deepEqual([spares?.state, spares?.spares?.inUse], ["broken", [{
      spare: "n4",
      member: "n2",
      isDown: true,
    }]]);
  });

  await furtherStep(test, "the incident ends when the replaced host is back", async () => {
    await lab.boot("n2");
    await until("n2 is a spare", async () => gist(await alertsOf(1)).includes("recovery spares"), LIMIT_MS);
    assert.match(await status(0), /^ {2}spares +n2 ready$/m);
  });
});

/** n5 becomes a management node with the executable, and runs `watch` as a hardened service. */
async function installed({ lab }: Site, config: string): Promise<void> {
  const on = (script: string) => lab.must("n5", script, { timeoutMs: LIMIT_MS });
  const copy = (path: string, stdin: Uint8Array | string, mode = "600") =>
    lab.must("n5", `mkdir -p "$(dirname ${path})"; cat >${path}; chmod ${mode} ${path}`, {
      stdin,
      timeoutMs: LIMIT_MS,
    });
  const log = "/var/lib/quorate/sent";
  await copy("/usr/local/bin/quorate", await Deno.readFile(builtExecutable()), "755");
  for (const name of ["id_ed25519", "known_hosts"]) {
    await copy(`/root/.ssh/${name}`, await Deno.readFile(`${lab.dir}/${name}`));
  }
  for (const name of ["ca.crt", "ca.key"]) {
    await copy(`/etc/quorate/pki/${name}`, await Deno.readFile(`${lab.dir}/pki/${name}`));
  }
  await copy(
    "/etc/quorate/quorate.yaml",
    stringify({
      ...parse(await Deno.readTextFile(config)),
      ssh: { user: "root" },
      alerts: { command: ["/usr/bin/tee", "-a", log] },
      metrics: { textfile: "/srv/metrics/quorate.prom" },
    }),
  );
  const shows = (code: number, text: RegExp): Promise<void> =>
    until(`status shows ${text}`, async () => {
      const ran = await lab.on("n5", "quorate status --check", { timeoutMs: LIMIT_MS });
      console.log(ran.stdout.split("\n").filter((line) => /timer|metrics/.test(line)).join("\n"), ran.stderr);
      return text.test(ran.stdout) && ran.code === code;
    }, LIMIT_MS);
  const sent = async () => gist(messagesIn(await on(`cat ${log} 2>/dev/null || :`)));
  const hasSent = (count: number) =>
    until(`${count} alerts are sent`, async () => (await sent()).length >= count, LIMIT_MS).catch(
      async (error) => {
        const logs = await on(
          "journalctl -n 30 -t quorate -o cat; quorate schedule show; quorate status || :",
        );
        throw new Error(`${error.message}, but only: ${await sent()}\n${logs}`);
      },
    );

  await on("quorate schedule install --with watch --every 5s");
  await using _installed = { [Symbol.asyncDispose]: async () => void await on("quorate schedule remove") };
  await on("systemctl stop quorate-watch.service; rm -r /srv/metrics; systemctl start quorate-watch.service");
  await hasSent(1);
  await shows(3, /\/srv\/metrics, the folder of metrics\.textfile, does not exist/);
  await on("mkdir /srv/metrics");
  await shows(3, /could not write .*read-only\. To fix it: .*quorate schedule install/);
  await on("quorate schedule install --with watch --every 5s");
  await hasSent(2);
  await shows(0, /watch running, last check \d+ s ago/);

  await on("systemctl stop quorate-watch.service");
  await shows(
    3,
    /quorate-watch\.service is not running; the last line of its log: .*\. To fix it: run `systemctl start quorate-watch\.service`/,
  );
  await on("quorate apply; quorate schedule install --with systemd --every 1m");
  await hasSent(4);
  await shows(0, /timer running, last check \d+ s ago/);
  await on("systemctl stop quorate.timer");
  await shows(3, /quorate\.timer is not running/);
  assert.deepEqual(await sent(), [
    "refusal metrics",
    "recovery metrics",
    "refusal scheduler",
    "recovery scheduler",
  ]);
}
