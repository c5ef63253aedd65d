/** The check finds out how the servers and Quorate log in, and prints no secret. */
import assert from "node:assert/strict";
import { Host } from "../../unit/node/host.ts";
import { run } from "./host.ts";

const DIGEST = 'org.apache.zookeeper.server.auth.DigestLoginModule required password="secret";';
const KERBEROS = "com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true;";

Deno.test("a server has a peer password only if its learner section has one", async () => {
  await using host = new Host();
  const pid = await host.start({
    JDK_JAVA_OPTIONS: `-Xmx1g -Djava.security.auth.login.config=${host.path("jaas.conf")} -Da=b`,
  });
  const hasPassword = async (jaas: string, config = ""): Promise<boolean> => {
    host.write("jaas.conf", jaas);
    const { code, out } = await run(host, `zk_has_peer_password ${pid} ${host.write("zoo.cfg", config)}`);
    assert.equal(out, "");
    return code === 0;
  };
  assert.equal(await hasPassword(`QuorumLearner {\n${DIGEST}\n};`), true);
  assert.equal(
    await hasPassword(`Server { ${DIGEST} };\nQuorumLearner {\n// ${DIGEST}\n${KERBEROS}\n};`),
    false,
  );
  const renamed = `QuorumLearner { ${KERBEROS} };\nPeer { ${DIGEST} };`;
  assert.equal(await hasPassword(renamed, "quorum.auth.learner.saslLoginContext=Peer\n"), true);
});

Deno.test("only the scheme `digest` of the super user's credentials is printed", async () => {
  await using host = new Host();
  const scheme = (text: string) => run(host, `zk_super_scheme ${host.write("super", text)}`);
  assert.equal((await scheme("digest super:secret")).out, "digest\n");
  const malformed = await scheme("super:secret\n");
  assert.deepEqual([malformed.code, malformed.out], [0, ""]);
  assert.equal((await run(host, `zk_super_scheme ${host.path("none")}`)).code, 1);
});
