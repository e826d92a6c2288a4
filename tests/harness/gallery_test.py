"""The published findings of examples/servers/README.md: gallery_test.py PROGRAMS [CLASS]."""

import json
import re
from concurrent import futures

from real_runs import SERVERS, Case, main_with_hosts
from support import Place


def run_seeds(words, seeds, variables):
    """Returns the verdict file of each run."""
    with Place() as place:
        place.environment.update(variables)
        ran = place.plumbline("real", f"--server={SERVERS / words[0]}", *words[1:],
                              f"--seeds=1..{seeds}")
        verdicts = [json.loads(file.read_text("utf-8"))
                    for file in place.path.glob("out/runs/*/verdict.json")]
        print(words[0], variables, ran.stderr,
              *(f"\n  {one['verdict']} {one['sentence'][:150]}" for one in verdicts))
        return verdicts


def count_findings(verdicts, pattern):
    return sum(any(report["verdict"] == "invalid" and re.match(pattern, report.get("topic", ""))
                   for report in one["reports"]) for one in verdicts)


class Gallery(Case):
    def check(self, script, topic):
        row = re.search(rf"\| `({script} .*?)`.*`(\w+)=(.*)` \|",
                        (SERVERS / "README.md").read_text("utf-8"))
        with futures.ThreadPoolExecutor() as pool:
            wrong, right = pool.map(lambda variables: run_seeds(row[1].split(), 5, variables),
                                    [{}, {row[2]: row[3]}])
        self.assertGreaterEqual(count_findings(wrong, topic), 4)
        self.assertEqual([one["verdict"] for one in right], ["pass"] * 5,
                         [one for one in right if one["verdict"] != "pass"])

    def test_sentinel(self):
        self.check("sentinel.sh", "lost-element")

    def test_redis_cluster(self):
        self.check("redis-cluster.sh", "lost-element")

    def test_mariadb(self):
        self.check("mariadb.sh", "G-single")

    def test_zookeeper(self):
        self.check("zookeeper.sh", "stale-read")

    def test_nats(self):
        self.check("nats.sh", "lost-write")

    def test_etcd(self):
        self.check("etcd.sh", "two-holders")


class Defaults(Case):
    def test_they_find_redis_without_syncs(self):
        verdicts = run_seeds(["redis.sh", "--workload=set"], 10, {"APPENDFSYNC": "no"})
        self.assertGreaterEqual(count_findings(verdicts, "lost-element"), 9)

    def test_etcd_passes_with_a_failover(self):
        [one] = run_seeds(["etcd.sh", "--workload=set"], 1, {})
        self.assertRegex(one["sentence"], r"^tested: \d+ failover")


if __name__ == "__main__":
    main_with_hosts("programs")
