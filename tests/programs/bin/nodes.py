"""A node for each workload: nodes.py WORKLOAD [wrong | available]."""

import copy
import pathlib
import runpy
import sys

EXAMPLES = pathlib.Path(__file__).resolve().parents[3] / "examples/programs"
Node = runpy.run_path(str(EXAMPLES / "event_loop.py"))["Node"]
IS_WRONG = sys.argv[2:] == ["wrong"]


class Echo(Node):
    """Wrong: it answers from a cache whose key is only the last character."""
    cache = {}

    def on_echo(self, message):
        text = message["body"]["echo"]
        self.reply(message, echo=self.cache.setdefault(text[-1] if IS_WRONG else text, text))


class Ids(Node):
    """Wrong: it uses its clock, in tenths of a second."""

    def on_generate(self, message):
        if IS_WRONG:
            self.reply(message, id=[self.name, self.now_ns // 100_000_000])
        else:
            self.call("lin-tso", lambda body: self.reply(message, id=2**80 + body["ts"]), type="ts")


class Gossip(Node):
    """Spreads facts to its neighbours. Wrong: it sends each only once."""
    facts = {}
    confirmed = {}

    def on_init(self, message):
        super().on_init(message)
        self.tick()

    def on_topology(self, message):
        self.peers = message["body"]["topology"][self.name]
        self.reply(message)

    def tick(self):
        self.after(0.3, self.tick)
        for peer in self.peers:
            self.offer(peer, self.confirmed.setdefault(peer, set()))

    def offer(self, peer, known):
        news = {name: value for name, value in self.facts.items() if name not in known}
        if news:
            self.call(peer, lambda _: known.update(news), type="gossip", facts=news)
        if IS_WRONG:
            known.update(news)

    def on_gossip(self, message):
        self.facts.update(message["body"]["facts"])
        self.reply(message)

    def on_add(self, message):
        field = {"broadcast": "message", "g-set": "element"}.get(sys.argv[1], "delta")
        self.facts[f"{self.name}-{len(self.facts)}"] = message["body"][field]
        self.reply(message)

    on_broadcast = on_add

    def on_read(self, message):
        values = list(self.facts.values())
        answers = {"broadcast": {"messages": values}, "g-set": {"value": values}}
        self.reply(message, **answers.get(sys.argv[1], {"value": sum(values)}))


class Registers(Gossip):
    """Answers each transaction at once, and spreads its writes. The latest Lamport time wins."""
    clock = 0
    latest = {}

    def take(self, clock, name, writes):
        self.clock = max(self.clock, clock)
        for key, value in writes:
            self.latest[key] = max(self.latest.get(key, ()), (clock, name, value))

    def on_gossip(self, message):
        for fact in message["body"]["facts"].values():
            self.take(*fact)
        self.reply(message)

    def on_txn(self, message):
        steps, writes = message["body"]["txn"], {}
        for step in steps:
            function, key, value = step
            if function == "w":
                writes[key] = value
            else:
                step[2] = writes.get(key, self.latest.get(key, [None])[-1])
        fact = [self.clock + 1, self.name, list(writes.items())]
        self.facts[f"{self.name}-{self.clock}"] = fact
        self.take(*fact)
        self.reply(message, txn=steps)


class Proxy(Node):
    """Wrong: its store is only sequentially consistent."""

    def on_read(self, message):
        def pass_on(answer):
            del answer["in_reply_to"]
            self.reply(message, **answer)
        request = {name: value for name, value in message["body"].items() if name != "msg_id"}
        self.call("seq-kv" if IS_WRONG else "lin-kv", pass_on, **request)

    on_write = on_cas = on_read


class OneKey(Node):
    """Keeps all data in one key of a service. Wrong: there the last write wins."""
    service = "lww-kv" if IS_WRONG else "lin-kv"

    def transact(self, message):
        def change(read):
            before = read.get("value", {})
            after = copy.deepcopy(before)
            answer = getattr(self, "do_" + message["body"]["type"])(after, message["body"])

            def finish(swap):
                if swap["type"] == "cas_ok":
                    self.reply(message, **answer)
                else:
                    self.transact(message)
            self.call(self.service, finish, type="cas", key="root", to=after,
                      create_if_not_exists=True, **{"from": before})
        self.call(self.service, change, type="read", key="root")

    on_txn = on_send = on_poll = on_commit_offsets = on_list_committed_offsets = transact

    def do_txn(self, data, body):
        steps = []
        for function, key, value in body["txn"]:
            name = f"{key:d}"
            if function != "r":
                data[name] = value if function == "w" else [*data.get(name, []), value]
            steps.append([function, key, data.get(name) if function == "r" else value])
        return {"txn": steps}

    def do_send(self, data, body):
        log = data.setdefault(body["key"], [])
        log.append(body["msg"])
        return {"offset": len(log) - 1}

    def do_poll(self, data, body):
        return {"msgs": {key: list(enumerate(data[key]))[offset:offset + 10]
                         for key, offset in body["offsets"].items() if key in data}}

    def do_commit_offsets(self, data, body):
        data.setdefault("committed", {}).update(body["offsets"])
        return {}

    def do_list_committed_offsets(self, data, body):
        committed = data.get("committed", {})
        return {"offsets": {key: committed[key] for key in body["keys"] if key in committed}}


{"echo": Echo, "unique-ids": Ids, "lin-kv": Proxy, "kafka": OneKey, "txn-list-append": OneKey,
 "txn-rw-register": Registers if "available" in sys.argv else OneKey
 }.get(sys.argv[1], Gossip)().run()
