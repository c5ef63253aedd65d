import assert from "node:assert/strict";
import { validityOf } from "../../../mod.ts";
import { certificateNotices, invalidCertificates } from "../../../plugins/etcd/check/certificate_expiry.ts";
import { readEtcd } from "../../../plugins/etcd/check/read.ts";
import { answered, n1 } from "../../unit/node/host.ts";
import { EtcdHost, recorded } from "./host.ts";
import { options as plain, tls } from "../../unit/etcd/options.ts";

/** Made by openssl: valid until 2027-01-27 02:58:01 UTC, and until 2065-04-17 02:58:01 UTC. */
const soon = `-----BEGIN CERTIFICATE-----
MIIBbTCCAROgAwIBAgIUDiLIs1KEwYgpyU50p5RD8uKxL5IwCgYIKoZIzj0EAwIw
DDEKMAgGA1UEAwwBYTAeFw0yNjEyMTgwMjU4MDFaFw0yNzAxMjcwMjU4MDFaMAwx
CjAIBgNVBAMMAWEwWTATBgcqhkjOPQIBBggqhkjOPQMBBwNCAAR7h1/4ZTvNAVsx
dIJTy1q6idiSn5g2UVIgWMvV8w/zKGB08hZK7u7j0hJChwuwiEC1fP0PGM2XhmLF
xDiD5Mv0o1MwUTAdBgNVHQ4EFgQUED1p+kuHcdwmO/oicpuiK8QcEiEwHwYDVR0j
BBgwFoAUED1p+kuHcdwmO/oicpuiK8QcEiEwDwYDVR0TAQH/BAUwAwEB/zAKBggq
hkjOPQQDAgNIADBFAiEA5im7qJMZvtEJdGZD7lK2bQzgfzE8zl5hcWW0dbMabkEC
IB+3k4BRkJ6Wmon0erk3vtlcdfuMi3VjBN2o+Ye56lzI
-----END CERTIFICATE-----
`;
const late = `-----BEGIN CERTIFICATE-----
MIIBbzCCARWgAwIBAgIUBbmUrOiH/aZbxoIiE7x9f6JNwwcwCgYIKoZIzj0EAwIw
DDEKMAgGA1UEAwwBYTAgFw0yNjEyMTgwMjU4MDFaGA8yMDY1MDQxNzAyNTgwMVow
DDEKMAgGA1UEAwwBYTBZMBMGByqGSM49AgEGCCqGSM49AwEHA0IABP9d6bjFr23t
WvAZtgJIXJV0xVdRvJKoJe6RRImZUJ2N40SQeBysSyPXlmu93tgwOYP/T9gA3A3u
LaPfLkfcxiCjUzBRMB0GA1UdDgQWBBSJsKZa5beb426E93VH+Xv3+Bq7gDAfBgNV
HSMEGDAWgBSJsKZa5beb426E93VH+Xv3+Bq7gDAPBgNVHRMBAf8EBTADAQH/MAoG
CCqGSM49BAMCA0gAMEUCIDt2oRQOHsLQeDa+yAdzqAIz19u0M8F9RAAjRU4k4bQ/
AiEAuda+UCfYGC32aiOcqgZ/HoHXZcJnTRmb5HTlC9dbnTo=
-----END CERTIFICATE-----
`;
const begin = Date.UTC(2026, 11, 18, 2, 58, 1);
const end = Date.UTC(2027, 0, 27, 2, 58, 1);

Deno.test("a certificate's expiry is read with a two-digit or a four-digit year", () => {
  assert.deepEqual(validityOf(`text before it\n${soon}${late}`), { from: begin, until: end });
  assert.deepEqual(validityOf(late), { from: begin, until: Date.UTC(2065, 3, 17, 2, 58, 1) });
});

Deno.test("reading the expiry of a damaged certificate never throws", () => {
  for (let at = 0; at < soon.length; at++) {
    validityOf(soon.slice(0, at) + "A" + soon.slice(at + 1));
    validityOf(soon.slice(0, at) + soon.slice(at + 7));
  }
  assert.equal(validityOf("-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n"), undefined);
  assert.equal(validityOf(""), undefined);
});

Deno.test("a certificate that cannot be read is reported, and a key in the same file stays on the node", async () => {
  await using host = new EtcdHost(await recorded("3.5.30-healthy"));
  const key = "-----BEGIN PRIVATE KEY-----\nc2VjcmV0\n-----END PRIVATE KEY-----\n";
  const options = {
    ...host.options(),
    tls: {
      ...tls,
      cert: host.write("pki/soon.pem", key + soon + late),
      peerCert: host.write("pki/late.pem", late),
      clientCert: host.path("pki/gone.pem"),
    },
  };
  const asks = await host.answers(options);
  assert.doesNotMatch(JSON.stringify(asks), /PRIVATE|c2VjcmV0/);
  assert.deepEqual(certificateNotices({ ...asks, time: answered(`${end - 1000}`) }, options), [
    { code: "certificate", certainty: "proven", text: `${host.path("pki")}/gone.pem cannot be read` },
  ]);
});

Deno.test("a certificate that is expired or not yet valid is reported as the reason why etcd does not answer", () => {
  const at = (ms: number) => {
    const options = {
      ...plain,
      tls: { ...tls, cert: "/soon.pem", peerCert: "/soon.pem", clientCert: "/late.pem" },
    };
    const asks = {
      time: answered(`${ms}`),
      certificates: answered(`/soon.pem\n${soon}/late.pem\n${late}`),
      port: answered(""),
      status: answered("", 1, "Error: context deadline exceeded"),
    };
    const { view, notices } = readEtcd(asks, n1, options);
    assert.equal(invalidCertificates(asks, options) ?? "context deadline exceeded", view?.trouble);
    return [view?.trouble, notices.find((n) => n.code === "certificate" && !n.cure)?.text];
  };
  const expired = "/soon.pem expired on Wed, 27 Jan 2027 02:58:01 GMT";
  assert.deepEqual(at(end + 1000), [expired, undefined]);
  const said = at(begin - 1000)[0] ?? "";
  assert.match(
    said,
    /^\/soon.pem is valid only from Fri, 18 Dec 2026 02:58:01 GMT, but the clock of the node says/,
  );
  assert.equal(at(end - 1000)[0], "context deadline exceeded");
});
