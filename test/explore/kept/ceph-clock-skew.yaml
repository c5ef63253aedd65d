found: Status reported three healthy monitors, while a clock skew made the reads of two of them hang.
scenario: ceph-mon condition=clock-behind@leader
