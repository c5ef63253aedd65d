/** Servers whose clients need TLS have certificates of an intermediate CA, and trust only the root. */
import assert from "node:assert/strict";
import { TLS_CLASSES } from "../hosts/mod.ts";
import { furtherTest } from "./scope.ts";
import { Ensemble } from "./zookeeper_kit.ts";

const DIR = "/etc/zookeeper/secret";

furtherTest("a server with a certificate chain is formed and checked over TLS", async () => {
  await using site = await Ensemble.up("zkchain", 1, "static");
  await site.lab.must(
    "n1",
    `set -e; install -d ${DIR}; cd ${DIR}
new="-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes" ca="-addext basicConstraints=critical,CA:TRUE"
openssl req -x509 $new -keyout root.key -out root.pem -subj /CN=root $ca
openssl req -x509 -CA root.pem -CAkey root.key $new -keyout issuing.key -out issuing.crt -subj /CN=issuing $ca
openssl req -x509 -CA issuing.crt -CAkey issuing.key $new -keyout own.key -out own.crt -subj /CN=n1 \\
  -addext basicConstraints=critical,CA:FALSE -addext subjectAltName=DNS:localhost,IP:127.0.0.1,IP:${
      site.address("n1")
    }
cat own.key own.crt issuing.crt >own.pem; chmod 644 own.pem`,
  );
  const settings = {
    "ssl.keyStore.location": `${DIR}/own.pem`,
    "ssl.trustStore.location": `${DIR}/root.pem`,
  };
  const config = await site.formed(["n1"], {
    policy: { deadline: "90s" },
    options: { clientTls: true, clientPort: 2281, classPath: TLS_CLASSES, settings },
  });
  assert.match((await site.quorate(config, "status")).out, /1 of 1 voters? healthy/);
});
