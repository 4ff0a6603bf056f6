"""redis-py's Sentinel client through a failover."""
import json
import subprocess

from redis.sentinel import Sentinel


def test_the_client_finds_the_new_master():
    pipes = dict(stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
    with subprocess.Popen(["vitrine-servers", "--sentinels", "3"], **pipes) as servers:
        def line(text):
            print(text, file=servers.stdin, flush=True)
            answer = json.loads(servers.stdout.readline())
            assert answer["ok"], answer["error"]

        nodes = json.loads(servers.stdout.readline())["nodes"]
        sentinels = Sentinel([(node["host"], node["port"]) for node in nodes if node["name"].startswith("S")])
        redis, first = sentinels.master_for("mymaster"), sentinels.discover_master("mymaster")
        redis.set("color", "blue")
        line("run for 1s")
        line("kill master")
        line("until sentinels replaced master")
        assert sentinels.discover_master("mymaster") != first
        assert redis.append("color", "s") == 5
        line("until lost 0")
