"""The pytest plugin as release 21f5954 documented it. Frozen: fix the product, not this file."""

from datetime import timedelta

import pytest
import redis

from pytest_vitrine import ConditionError, Servers, SkippedTimeWarning, VitrineError

pytestmark = pytest.mark.filterwarnings("ignore::pytest_vitrine.SkippedTimeWarning")


@pytest.mark.vitrine(shards=3, replicas=1, conf="cluster-node-timeout 1000")
def test_a_key_survives_its_master(vitrine_cluster: Servers) -> None:
    cluster = vitrine_cluster
    redis.RedisCluster(cluster.host, cluster.port).set("color", "blue")
    assert (cluster.owner("color"), cluster.replica_of("A1")) == ("A1", "A2")
    cluster.kill("A1")
    cluster.until("owner color A2")
    cluster.start("A1")
    cluster.until("whole")
    assert redis.Redis.from_url(cluster.node("A2").url).get("color") == b"blue"
    cluster.until("lost 0")


@pytest.mark.vitrine(replicas=2, sentinels=3)
def test_sentinels_replace_a_master(vitrine_sentinel: Servers) -> None:
    sentinel = redis.Sentinel(vitrine_sentinel.sentinels)
    assert sentinel.master_for("mymaster").set("color", "blue")
    vitrine_sentinel.crash("master")
    vitrine_sentinel.until("sentinels replaced master")


@pytest.mark.parametrize("vitrine_replicated", [{"replicas": 2, "time": "manual"}], indirect=True)
def test_faults_and_durations(vitrine_replicated: Servers) -> None:
    servers = vitrine_replicated
    servers.pause("replica2")
    servers.until("process replica2 paused")
    servers.resume("replica2")
    servers.kill("replica2", duration=1)
    servers.cut("app", "master", duration="200ms")
    servers.latency("master", "replica1", "200ms", duration=timedelta(seconds=1))
    servers.run_for("2s")
    servers.wait_until("process replica2 running within 1s")
    servers.partition("master | replica1 replica2")
    servers.wait_for(0.01)
    servers.heal()
    servers.until("whole")


@pytest.mark.vitrine(version="valkey-9", seed=2, conf={"appendonly": "no", "save": ""})
def test_a_restart_loses_a_write(vitrine_server: Servers) -> None:
    assert vitrine_server.line("version redis") == "valkey-9"
    redis.Redis.from_url(vitrine_server.url).set("color", "blue")
    vitrine_server.restart("redis")
    losses = vitrine_server.losses()
    assert (losses.lost, len(losses.causes)) == (1, 1)
    assert "#s=" in vitrine_server.explain()


def test_errors_and_warnings() -> None:
    assert issubclass(ConditionError, AssertionError)
    with Servers.server() as server:
        with pytest.raises(VitrineError):
            server.line("redis> GET")
        assert "wrong number of arguments" in server.line("redis> GET", check=False)
        with pytest.raises(ConditionError):
            server.until("process redis killed within 100ms")
        client = redis.Redis.from_url(server.url)
        client.ping()
        with pytest.warns(SkippedTimeWarning):
            server.run_for("15s")


def test_context_managers() -> None:
    with Servers.cluster(shards=3, replicas=0) as servers:
        assert servers.line("C1> PING") == "PONG"
    with Servers.sentinel(replicas=1, sentinels=3) as servers:
        assert len(servers.sentinels) == 3
    with Servers.replicated(replicas=1) as servers:
        assert servers.replica_of("master") == "replica1"
