/** Five unprepared hosts. `quorate hosts` must say what each lacks, and its advice must fix that. */
import assert from "node:assert/strict";
import { parse, stringify } from "yaml";
import type { HostsDocument } from "../../src/report/hosts_json.ts";
import { Site } from "./kit.ts";

const AS_UBUNTU = 'Please login as the user "ubuntu" rather than the user "root".';
/** A forced command for root, as cloud images write it. */
const FORCED = `key=$(cat /root/.ssh/authorized_keys)
cat >/root/.ssh/authorized_keys <<END
command="echo '${AS_UBUNTU.replaceAll('"', '\\"')}';echo;exit 142" $key
END`;
/** Red Hat's sudoers has no /usr/local/bin; hardened hosts have such a umask. */
const HARDENED = `mv /usr/bin/etcdctl /usr/local/bin/ && rm -rf /var/lib/etcd
printf 'Defaults secure_path="/sbin:/bin:/usr/sbin:/usr/bin"\\nDefaults umask=0077\\n' >/etc/sudoers.d/hardened
chmod 440 /etc/sudoers.d/hardened`;

Deno.test("`hosts` names what each host lacks, and apply works after that is fixed", async (test) => {
  await using site = await Site.up("evening", { hosts: 5 });
  const { lab } = site;
  const members = ["n1", "n3", "n5"];
  const path = site.config(members);
  const config = parse(await Deno.readTextFile(path));
  const address = lab.hosts[3]?.address ?? "";
  const known = `${lab.dir}/known_hosts.evening`;
  const lines = (await Deno.readTextFile(`${lab.dir}/known_hosts`)).split("\n");
  await Deno.writeTextFile(known, lines.filter((line) => !line.includes(address)).join("\n"));
  config.ssh.knownHosts = [known];
  const logins = (users: Readonly<Record<string, string>>): Promise<void> => {
    for (const [name, user] of Object.entries(users)) config.nodes[name].ssh = { user, become: "sudo" };
    return Deno.writeTextFile(path, stringify(config));
  };

  await test.step("each host that cannot be managed says why", async () => {
    await lab.must("n2", "mv /root/.ssh/authorized_keys /root/.ssh/aside");
    await lab.must("n5", FORCED);
    await logins({ n3: "nosudo" });
    const { out } = await site.exits(path, 3, "hosts");
    assert.deepEqual(out.match(/^n\d(?= )/gm), ["n4", "n2", "n5", "n3", "n1"], out);
    assert.ok(out.includes(`It says: ${AS_UBUNTU}`), out);
    assert.match(out, /^n3 .*: sudo refused\n.*a password is required/m);
    assert.match(out, /^n1 .*: can be managed$/m);
  });

  await test.step("after the repairs all can be managed, hardened ones too", async () => {
    const { hosts }: HostsDocument = JSON.parse((await site.quorate(path, "hosts", "-o", "json")).out);
    const add = hosts[3]?.troubles[0]?.unblock.split("if they are equal: ")[1] ?? "";
    assert.equal((await lab.exec(["sh", "-c", add])).code, 0, add);
    await lab.must("n2", "mv /root/.ssh/aside /root/.ssh/authorized_keys");
    await lab.must("n3", HARDENED);
    await logins({ n3: "ops", n5: "ops" });
    await lab.must("n5", "echo Defaults requiretty >/etc/sudoers.d/hardened");
    const refused: HostsDocument = JSON.parse((await site.quorate(path, "hosts", "-o", "json")).out);
    const advice = refused.hosts[4]?.troubles[0]?.unblock.split("of this user there: ")[1] ?? "";
    // Run the advice in a terminal, as the operator would.
    await lab.must("n5", `cat >/tmp/advice && script -qec "runuser -u ops -- sh /tmp/advice" /dev/null`, {
      stdin: advice,
    });
    assert.match(await lab.must("n5", "runuser -u ops -- sudo -nl"), /!requiretty, !log_input, !log_output/);
    const { out } = await site.exits(path, 0, "hosts");
    assert.match(out, /^5 hosts: 5 can be managed\n/);
  });

  await test.step("apply succeeds on the repaired hosts", async () => {
    await site.apply(path);
    await site.mustBeSteady(path, ...members);
    assert.equal(await lab.must("n3", "stat -c %a /var/lib/etcd"), "755");
  });
});
