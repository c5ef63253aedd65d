"""Connects to a listener with TLS or SASL, with the credentials of a node's properties file. No message quotes a secret.

FILE relay               answers each line `connect HOST:PORT LISTENER` or `call HEX` with `ok [HEX]` or `failed REASON`
FILE check LISTENER      fails if the credentials cannot be loaded
FILE user LISTENER       prints the name under which the others know this node, if that can be told
"""
import binascii
import hashlib
import hmac
import io
import os
import re
import socket
import ssl
import struct
import sys

LOGIN_ERRORS = {33: "UNSUPPORTED_SASL_MECHANISM", 34: "ILLEGAL_SASL_STATE", 58: "SASL_AUTHENTICATION_FAILED"}


class Refused(Exception):
    """The settings allow no connection, whatever the state of the peer."""


def properties_in(path):
    """As java.util.Properties reads them."""
    def unescape(match):
        code = match[1]
        return chr(int(code[1:], 16)) if len(code) == 5 else dict(t="\t", n="\n", r="\r", f="\f").get(code, code)
    found, whole = {}, ""
    for line in open(path, encoding="latin-1").read().split("\n") + [""]:
        line = line.lstrip(" \t\f")
        if not whole and line[:1] in "#!":
            continue
        whole += line
        if (len(line) - len(line.rstrip("\\"))) % 2:
            whole = whole[:-1]
            continue
        key, value = re.match(r"([^\s=:]*)\s*[=:]?\s*(.*)", whole).groups()
        found[key], whole = re.sub(r"\\(u[0-9a-fA-F]{4}|.)", unescape, value).strip(), ""
    return found


def entry(server, key, listener):
    pairs = (one.strip().partition(":") for one in server.get(key, "").split(","))
    return next((value.strip() for name, _, value in pairs if name.strip().upper() == listener), None)


def client_of(server, listener):
    """The settings with which Kafka itself connects to this listener of another node."""
    prefix = "listener.name.%s." % listener.lower()
    merged = {**server, **{key[len(prefix):]: value for key, value in server.items() if key.startswith(prefix)}}
    client = {key: value for key, value in merged.items() if key.startswith("ssl.")}
    protocol = client["security.protocol"] = (entry(server, "listener.security.protocol.map", listener) or listener).upper()
    if protocol.startswith("SASL"):
        is_controller = listener == os.environ["kafka_listener"].upper()
        mechanism = server.get("sasl.mechanism.%s.protocol" % ("controller" if is_controller else "inter.broker"), "GSSAPI")
        if mechanism not in ("PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"):
            raise Refused("Quorate supports the SASL mechanisms PLAIN and SCRAM, but %s uses %s" % (listener, mechanism))
        jaas = mechanism.lower() + ".sasl.jaas.config"
        if jaas not in merged:
            raise Refused(prefix + jaas + " is not set, and Quorate reads no JAAS file")
        client.update({"sasl.mechanism": mechanism, "sasl.jaas.config": merged[jaas]})
    for key, value in client.items():
        if "config.providers" in server and "${" in value:
            raise Refused(key + " comes from a config provider, which Quorate does not support")
    return client


def from_jks(data, password, key_password):
    """The first key with its chain, and the trusted certificates."""
    if password and hashlib.sha1(password.encode("utf-16-be") + b"Mighty Aphrodite" + data[:-20]).digest() != data[-20:]:
        raise ValueError
    take = io.BytesIO(data[8:]).read
    number = lambda size: int.from_bytes(take(size), "big")
    certificate = lambda: take(number(2)) and ssl.DER_cert_to_PEM_cert(take(number(4)))
    own, trusted = "", ""
    for _ in range(number(4)):
        has_key = number(4) == 1
        take(number(2) + 8)
        sealed = take(number(4)) if has_key else None
        chain = [certificate() for _ in range(number(4) if has_key else 1)]
        trusted += chain[0]
        if has_key and key_password is not None and not own:
            own = jks_key(sealed, key_password.encode("utf-16-be")) + "".join(chain)
    return own, trusted


def jks_key(sealed, secret):
    """After the algorithm's id comes an octet string: a salt, the key XOR a chain of SHA-1 digests, and a checksum."""
    sealed = sealed.partition(bytes.fromhex("2b060104012a02110101"))[2].partition(b"\4")[2]
    sealed = sealed[1 + (sealed[0] & 127 if sealed[0] > 127 else 0):]
    stream = sealed[:20]
    while len(stream) < len(sealed):
        stream += hashlib.sha1(secret + stream[-20:]).digest()
    key = bytes(a ^ b for a, b in zip(sealed[20:-20], stream[20:]))
    if hashlib.sha1(secret + key).digest() != sealed[-20:]:
        raise ValueError
    return ssl.DER_cert_to_PEM_cert(key).replace("CERTIFICATE", "PRIVATE KEY")


def from_pkcs12(path, password):
    """The same. Java trusts only the certificates that have its attribute or a key."""
    import subprocess
    for flags in [], ["-legacy"]:
        command = ["openssl", "pkcs12", "-in", path, "-nodes", "-passin", "stdin"] + flags
        ran = subprocess.run(command, input=(password + "\n").encode(), stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
        if ran.returncode == 0:
            bags = sorted(ran.stdout.decode("latin-1").split("Bag Attributes"), key=lambda bag: "localKeyID" not in bag)
            trusted = r"(?s)(localKeyID|2\.16\.840\.1\.113894\.746875\.1\.1|Trusted key usage).*BEGIN CERTIFICATE"
            return "".join(bags), "".join(bag for bag in bags if re.search(trusted, bag))
    raise ValueError


def store(client, name, *inline):
    """A store as PEM text, which is empty if none is set."""
    text, path = "".join(client.get("ssl.%s.%s" % (name, key), "") for key in inline), client.get("ssl.%s.location" % name)
    if path and not text:
        password, is_own = client.get("ssl.%s.password" % name, ""), name == "keystore"
        try:
            data = open(path, "rb").read()
            if client.get("ssl.%s.type" % name) == "PEM":
                text = data.decode("latin-1")
            else:
                key_password = client.get("ssl.key.password", password) if is_own else None
                is_jks = data.startswith(b"\xfe\xed\xfe\xed")
                own, trusted = from_jks(data, password, key_password) if is_jks else from_pkcs12(path, password)
                text = own if is_own else trusted
        except OSError as error:
            raise Refused("%s: %s" % (error.filename, error.strerror))
        except (ValueError, IndexError):
            raise Refused(path + " is not a JKS or PKCS12 store with the configured password")
    blocks = re.findall(r"(-----BEGIN [A-Z ]+-----)([^-]+)(-----END [A-Z ]+-----)", text)
    if (path or text) and not blocks:
        raise Refused("the %s holds no usable certificate" % name)
    return "".join("\n".join([begin, *body.split(), end, ""]) for begin, body, end in blocks)


def file_in_memory():
    """The descriptor of a file without a name. RHEL 8 has Python 3.6, and memfd_create came with 3.8."""
    if hasattr(os, "memfd_create"):
        return os.memfd_create("keystore")
    import tempfile
    with tempfile.TemporaryFile(dir="/dev/shm") as file:
        return os.dup(file.fileno())


def tls_of(client):
    if not client["security.protocol"].endswith("SSL"):
        return None
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = client.get("ssl.endpoint.identification.algorithm") != ""
    context.verify_flags |= 0x80000  # X509_V_FLAG_PARTIAL_CHAIN: Java also trusts a listed certificate that is no root.
    own, trusted = store(client, "keystore", "key", "certificate.chain"), store(client, "truststore", "certificates")
    try:
        context.load_verify_locations(cadata=trusted) if trusted else context.load_default_certs()
        if own:
            memory = file_in_memory()
            os.write(memory, own.encode())
            context.load_cert_chain("/proc/self/fd/%d" % memory, password=client.get("ssl.key.password", ""))
    except ssl.SSLError:
        raise Refused("the key or the certificates cannot be loaded")
    return context


def login_of(client):
    """The mechanism, the user and the password."""
    if "sasl.jaas.config" not in client:
        return None
    pairs = re.findall(r"""([\w.$-]+)\s*=\s*("(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|[^\s;]+)""", client["sasl.jaas.config"])
    options = {key: re.sub(r"\\(.)", r"\1", value[1:-1]) if value[0] in "\"'" else value for key, value in pairs}
    if "username" not in options or "password" not in options:
        raise Refused("sasl.jaas.config has no username and password")
    return client["sasl.mechanism"], options["username"], options["password"]


def certificate_name(client):
    """The name that Kafka gives to a node without SASL. Java and OpenSSL write the same subject only if it is this plain."""
    if client.get("ssl.client.auth", "none").lower() == "none":
        return "ANONYMOUS"
    if client.get("ssl.principal.mapping.rules", "DEFAULT") != "DEFAULT":
        return ""
    import subprocess
    own = store(client, "keystore", "key", "certificate.chain").encode()
    command = ["openssl", "x509", "-noout", "-subject", "-nameopt", "RFC2253"]
    printed = subprocess.run(command, input=own, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL).stdout.decode("latin-1")
    subject = printed.partition("=")[2].strip()
    return subject if all(re.fullmatch(r"(CN|OU|O|L|ST|C|DC|UID)=[\w .*@-]+", part) for part in subject.split(",")) else ""


def call(stream, request, longest=60000):
    stream.write(struct.pack(">i", len(request)) + request)
    stream.flush()
    size = int.from_bytes(stream.read(4), "big")
    answer = stream.read(size) if size <= longest else b""
    if not answer or len(answer) != size:
        raise ConnectionError("the connection was closed, or the answer is too long")
    return answer


def log_in(stream, peer, mechanism, user, password):
    def ask(key, version, body):
        answer = call(stream, struct.pack(">hhih", key, version, 0, -1) + body)
        code = int.from_bytes(answer[4:6], "big", signed=True)
        if answer[4:6] != b"\0\0":
            name = " (%s)" % LOGIN_ERRORS[code] if code in LOGIN_ERRORS else ""
            raise Refused("%s rejects the login with error %d%s" % (peer, code, name))
        return answer[6:]

    def exchange(message):
        """SaslAuthenticate v0. The answer has an error text, and then the server's message."""
        answer = ask(36, 0, struct.pack(">i", len(message.encode())) + message.encode())
        return answer[6 + max(0, struct.unpack_from(">h", answer)[0]):].decode()

    ask(17, 1, struct.pack(">h", len(mechanism)) + mechanism.encode())  # SaslHandshake v1
    if mechanism == "PLAIN":
        exchange("\0%s\0%s" % (user, password))
    elif not scram(exchange, "sha" + mechanism[-3:], user, password):
        raise Refused(peer + " does not prove that it knows the password")


def scram(exchange, digest, user, password):
    """RFC 5802. False if the server is not authentic."""
    base64 = lambda data: binascii.b2a_base64(data, newline=False).decode()
    sign = lambda key, text: hmac.new(key, text.encode(), digest).digest()
    nonce = os.urandom(16).hex()
    first = "n=%s,r=%s" % (user.replace("=", "=3D").replace(",", "=2C"), nonce)
    challenge = exchange("n,," + first)
    fields = dict(one.split("=", 1) for one in challenge.split(","))
    if not fields["r"].startswith(nonce) or int(fields["i"]) < 4096:
        return False
    salted = hashlib.pbkdf2_hmac(digest, password.encode(), binascii.a2b_base64(fields["s"]), int(fields["i"]))
    final, key = "c=biws,r=" + fields["r"], sign(salted, "Client Key")
    signed = ",".join([first, challenge, final])
    proof = bytes(a ^ b for a, b in zip(key, sign(hashlib.new(digest, key).digest(), signed)))
    return exchange(final + ",p=" + base64(proof)) == "v=" + base64(sign(sign(salted, "Server Key"), signed))


def own_host(server, listener):
    """The host that the settings give this listener. Kafka treats a wildcard address like none (KAFKA-18281)."""
    url = entry(server, "advertised.listeners", listener) or entry(server, "listeners", listener) or ""
    host = url[2:].rpartition(":")[0]
    return None if re.fullmatch(r"0\.0\.0\.0|\[[0:]+\]", host) else host


def connect(server, peer, listener, tls, login):
    host, _, port = peer.rpartition(":")
    connection = socket.create_connection((host.strip("[]"), int(port)))
    if tls:
        # The node's own certificate is for the name under which the other nodes reach it.
        if connection.getsockname()[0] == connection.getpeername()[0]:
            host = own_host(server, listener) or host
        try:
            connection = tls.wrap_socket(connection, server_hostname=host.strip("[]"))
        except (ssl.CertificateError, ssl.SSLError) as error:
            # Python 3.6 has no class for these errors.
            if not isinstance(error, ssl.CertificateError) and error.reason != "CERTIFICATE_VERIFY_FAILED":
                raise
            raise Refused("the certificate of %s is not accepted: %s" % (peer, getattr(error, "verify_message", error)))
    stream = connection.makefile("rwb")
    if login:
        log_in(stream, peer, *login)
    return stream


def relay(server):
    loaded = {}
    for line in sys.stdin:
        verb, *words = line.split()
        try:
            if verb == "connect":
                peer, listener = words
                if listener not in loaded:
                    client = client_of(server, listener)
                    loaded[listener] = tls_of(client), login_of(client)
                stream = connect(server, peer, listener, *loaded[listener])
            print("ok", call(stream, bytes.fromhex(words[0]), *map(int, words[1:])).hex() if verb == "call" else "", flush=True)
        except Refused as error:
            print("failed cannot authenticate:", error, flush=True)
        except OSError as error:
            is_rejected = re.search("ALERT_.*(CERTIFICATE|UNKNOWN_CA)", str(error))
            reason = "cannot authenticate: %s rejects the node's certificate" if is_rejected else "no answer from %s"
            print("failed %s: %s" % (reason % peer, error), flush=True)


def main(path, mode, listener=None):
    if sys.version_info < (3, 6):
        raise Refused("TLS and SASL need Python 3.6 or later, and python3 is %d.%d" % sys.version_info[:2])
    try:
        server = properties_in(path)
    except OSError as error:
        raise Refused("%s: %s" % (path, error.strerror))
    if mode == "relay":
        return relay(server)
    client = client_of(server, listener)
    if mode == "check":
        return tls_of(client), login_of(client)
    if client["security.protocol"] == "SSL":
        return print(certificate_name(client))
    login = login_of(client)
    print(login[1] if login else "")


if __name__ == "__main__":
    try:
        main(*sys.argv[1:])
    except Refused as error:
        sys.exit("cannot authenticate: %s" % error)
    except Exception as error:
        # The text of an exception could quote a secret.
        sys.exit("cannot authenticate: %s while using %s" % (type(error).__name__, sys.argv[1]))
