desired: [n1, n2, n3]
recorded: [n1, n2, n3]
state: lost
members: { n1: { health: unhealthy }, n2: { health: unknown }, n3: { health: unknown } }
nodes:
  n1: { view: { linearizable: "no", local: "no", leaderless: "yes", alarms: [] } }
  n2: &away {
    reached: false,
    process: unknown,
    trouble: { code: unreachable, detail: connection timed out, unblock: look at its network },
  }
  n3: *away
