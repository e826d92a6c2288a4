"""The generator, the client and the check of tickets.sh."""

import itertools
import json
import os
import random
import sys

import redis


def generate() -> None:
    chance = random.Random(os.environ["SEED"])
    for buyer in itertools.count():
        ticket = buyer // 2 + chance.randrange(200)
        print(json.dumps({"function": "buy", "key": f"ticket{ticket}", "arguments": [buyer]}))


def client() -> None:
    server = redis.Redis(os.environ["PRIMARY"])
    for call in map(json.loads, sys.stdin):
        answer: dict = {"type": "ok", "server": os.environ["PRIMARY"]}
        try:
            if call["function"] == "buy":
                answer["results"] = [server.hsetnx("sold", call["key"], *call["arguments"]) == 1]
            else:
                answer["results"] = sorted(map(int, server.hvals("sold")))
        except redis.RedisError as error:
            answer = {"type": "unknown", "note": str(error)}
        print(json.dumps(answer), flush=True)


def check() -> None:
    def report(message: str, *proof: dict) -> None:
        print(json.dumps({"message": message, "operations": [one["index"] for one in proof]}))

    sales: dict = {}
    for call in map(json.loads, sys.stdin):
        if call["final"]:
            for sale in sales.values():
                if sale["arguments"][0] not in call["results"]:
                    report(f"the sale of {sale['key']} is lost", sale, call)
        elif call["results"] == [True] and sales.setdefault(call["key"], call) is not call:
            report(f"{call['key']} was sold twice", sales[call["key"]], call)


{"generate": generate, "client": client, "check": check}[sys.argv[1]]()
