# Expected: a warning: zone b now has two of three masters, and the cluster no longer survives its loss.
# On: the usual six nodes of Free play.
:zone a A1 C2
:zone b B1 A2
:zone c C1 B2
redis-cli -h A2 cluster failover
