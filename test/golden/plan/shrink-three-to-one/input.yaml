# S9: one removal a run; the leader goes last.
desired: [n3]
recorded: [n1, n2, n3]
policy: { minMembers: 1 }
