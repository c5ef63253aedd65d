# metad, managed by the plugin beside this file: see README.md.
version: 1

ssh:
  user: root

nodes:
  n1: { host: 10.0.0.11 }
  n2: { host: 10.0.0.12 }
  n3: { host: 10.0.0.13 }
  n4: { host: 10.0.0.14 }

services:
  directory:
    plugin: ./metad.ts
    members: [n1, n2, n3]
