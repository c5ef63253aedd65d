# A cluster that serves reads only is not steady.
desired: [n1, n2, n3]
recorded: [n1, n2, n3]
nodes:
  n1: &full
    notices:
      - code: alarm
        text: "etcd refuses every write: the alarm NOSPACE is raised by member c43a67ce07cdef7a"
        alarm: {
          name: NOSPACE,
          unblock: "compact, defragment and disarm the alarm, as root on n1:\nctl alarm disarm",
        }
  n2: *full
  n3: *full
