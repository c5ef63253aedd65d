import assert from "node:assert/strict";
import { etcdCertificates } from "../../../plugins/etcd/certs/files.ts";
import {
  handshakeProblems,
  restrictionsOf,
} from "../../../src/features/diagnosis/requirements/handshakes.ts";
import { options, tls } from "./options.ts";

Deno.test("the advice for a rejected certificate names the setting that restricts the peers", () => {
  const peerPort = etcdCertificates({ ...options, tls })?.ports?.find(({ port }) =>
    port === options.peerPort
  );
  const adviceWith = (key: string, value: string): string => {
    const restrictions = restrictionsOf(peerPort, { [key]: value });
    return handshakeProblems([{ from: "n1", to: "n2", why: "bad certificate", restrictions }])[0]?.unblock ??
      "";
  };
  assert.match(adviceWith("ETCD_PEER_CERT_ALLOWED_CN", "peer"), /correct ETCD_PEER_CERT_ALLOWED_CN,/);
  assert.match(adviceWith("--peer-cert-allowed-hostname", "peer"), /correct --peer-cert-allowed-hostname,/);
  assert.match(adviceWith("ETCD_PEER_CERT_ALLOWED_CN", ""), /correct the settings/);
});
