/**
 * MongoDB from conda-forge on test hosts, for the example plugin.
 *
 * @module
 */
import { condaForge, fetched } from "./fetch.ts";
import type { Later } from "./later.ts";
import { type Lab, labUp } from "./mod.ts";

const NAME = "mongodb-8.0-hosts";

/** pymongo also works without its compiled parts, so the hosts' own Python can use it. */
const FETCH = `${condaForge("mongodb=8.0 mongo-tools pymongo")}
  packages=out/usr/lib/python3/dist-packages
  mkdir -p out/opt/mongodb/{bin,lib} out/usr/bin $packages
  for program in mongod mongodump mongorestore mongoimport mongoexport; do
    cp conda/bin/$program out/opt/mongodb/bin; ln -s /opt/mongodb/bin/$program out/usr/bin
  done
  cp -a conda/lib/*.so* out/opt/mongodb/lib
  cp -r conda/lib/python3.??/site-packages/{bson,pymongo} $packages
  /usr/bin/python3 -m compileall -q $packages; chmod -R go-w out`;

const layer: Later = {
  name: NAME,
  folder: "",
  packages: [],
  provide: async () => void await fetched(NAME, "conda-forge", FETCH),
};

/** The hosts' disks are in memory, so the journal files are small. */
const SET_UP = `useradd -r mongodb && install -d -o mongodb -g mongodb /var/lib/mongodb
cat >/etc/mongod.conf <<END
storage:
  dbPath: /var/lib/mongodb
  wiredTiger: { engineConfig: { cacheSizeGB: 0.25, configString: "log=(file_max=5MB)" } }
net: { bindIpAll: true }
replication: { replSetName: rs0, oplogSizeMB: 50 }
setParameter: { shutdownTimeoutMillisForSignaledShutdown: 1000 }
END
cat >/etc/systemd/system/mongod.service <<END
[Service]
User=mongodb
ExecStart=/usr/bin/mongod --config /etc/mongod.conf --quiet
[Install]
WantedBy=multi-user.target
END
systemctl daemon-reload`;

/** Four hosts with a stopped mongod, which has no data. */
export async function mongodbLab(name: string): Promise<Lab> {
  const lab = await labUp({ name, hosts: 4, layer });
  try {
    await lab.each(lab.hosts.map((host) => host.name), SET_UP);
    return lab;
  } catch (error) {
    await lab.down();
    throw error;
  }
}
