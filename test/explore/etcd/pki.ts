/**
 * Certificates as operators make them, at the paths of test/hosts/tls.ts. Each CA and each host has its files in a folder of the lab.
 *
 * @module
 */
import type { Lab } from "../../hosts/mod.ts";
import { must, sh } from "../../hosts/process.ts";

/**
 * `shared`: all members use one certificate. `chain`: an intermediate CA signs, and the CA file has only the root. `separate`:
 * peers have a CA of their own.
 */
export type Pki = "plain" | "shared" | "chain" | "separate";

const ON_HOST = "/etc/etcd/tls";
export const PEER_CA = `${ON_HOST}/peer-ca.crt`;
const DAY_S = 86_400;

/** Only `openssl ca` takes an expiry in seconds. */
const SIGN = `
  cd $1; kind=$2 end=$3 begin=$4; shift 4
  key="-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes"
  sign() { # CA, file, common name, extensions
    openssl req -new $key -subj /CN=$3 -keyout $2.key -out request 2>/dev/null
    openssl ca -batch -notext -config ca.cnf -cert $1.crt -keyfile $1.key -in request -out $2.crt \
      -startdate $begin -enddate $end -extfile <(printf "$4\\n") 2>/dev/null
    if [ $1 = intermediate ]; then cat $1.crt >>$2.crt; fi
  }
  signer=ca peers=ca
  case $kind in chain) signer=intermediate peers=intermediate ;; separate) peers=peer-ca ;; esac`;

const AUTHORITIES = `${SIGN}
  printf '%s\\n' '[ca]' default_ca=own '[own]' database=index new_certs_dir=. rand_serial=yes unique_subject=no \
    default_md=sha256 policy=any '[any]' commonName=supplied >ca.cnf
  : >index
  root() { openssl req -x509 $key -days 3650 -subj /CN=$1 -keyout $1.key -out $1.crt 2>/dev/null; }
  root ca
  [ $kind != separate ] || root peer-ca
  [ $kind != chain ] || sign ca intermediate intermediate 'basicConstraints=critical,CA:TRUE\\nkeyUsage=critical,keyCertSign'
  sign $signer client root extendedKeyUsage=clientAuth`;

const MEMBER = `${SIGN}
  name=$1 usage="extendedKeyUsage=serverAuth,clientAuth\\nsubjectAltName=$2"
  mkdir -p $name; cp ca.crt client.crt client.key $name/
  sign $signer $name/server $name "$usage"
  if [ $kind = separate ]; then sign $peers $name/peer $name "$usage"; cp peer-ca.crt $name/
  else cp $name/server.crt $name/peer.crt; cp $name/server.key $name/peer.key; fi`;

const dated = (seconds: number): string =>
  new Date(Date.now() + seconds * 1000).toISOString().replace(/[-:T]|\.\d+/g, "");

export class Authority {
  /** The folder with ca.crt, and with client.crt and client.key for the user root. */
  readonly dir: string;

  /** `domain` is the domain of the hosts' fully qualified names. */
  constructor(readonly lab: Lab, readonly kind: Pki, readonly domain: string) {
    this.dir = `${lab.dir}/pki`;
  }

  /** Creates the CAs, and installs a certificate on every host. */
  async installAll(): Promise<void> {
    await Deno.mkdir(this.dir);
    await this.#run(AUTHORITIES, 3_000 * DAY_S);
    const hosts = this.lab.hosts.map(({ name }) => name);
    const isShared = this.kind === "shared";
    // `openssl ca` cannot run twice at once.
    for (const name of isShared ? ["etcd"] : hosts) await this.#sign(name, 365 * DAY_S);
    await Promise.all(hosts.map((host) => this.#install(isShared ? "etcd" : host, host)));
  }

  async reissue(host: string, seconds: number, owner = host): Promise<void> {
    const name = this.kind === "shared" ? "etcd" : owner;
    await this.#sign(name, seconds);
    await this.#install(name, host);
  }

  #run(script: string, seconds: number, ...args: readonly string[]): Promise<string> {
    return sh(script, [
      this.dir,
      this.kind,
      dated(seconds),
      dated(Math.min(seconds, 0) - 30 * DAY_S),
      ...args,
    ]);
  }

  #sign(name: string, seconds: number): Promise<string> {
    const names = this.lab.hosts.filter((host) => this.kind === "shared" || host.name === name)
      .map((host) => `DNS:${host.name},DNS:${host.name}.${this.domain},IP:${host.address}`);
    return this.#run(MEMBER, seconds, name, `${names.join()},DNS:${this.domain},DNS:localhost,IP:127.0.0.1`);
  }

  /** The files get the owner of their folder, which a layout may have changed. */
  async #install(name: string, host: string): Promise<void> {
    await this.lab.must(
      host,
      `set -e; [ -d ${ON_HOST} ] || install -d -o etcd -g etcd ${ON_HOST}; cd ${ON_HOST}
      owner=$(stat -c %u:%g .); tar -x; chown -R $owner .; chmod 600 *.key`,
      { stdin: await must(["tar", "-C", `${this.dir}/${name}`, "-c", "."]) },
    );
  }
}
