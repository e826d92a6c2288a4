"""race.py racy|locked: hands out ids from a counter, with a thread for each request."""

import contextlib
import json
import os
import sys
import threading

lock = threading.Lock() if sys.argv[1] == "locked" else contextlib.nullcontext()
count = 0


def handle(message):
    global count
    body = message["body"]
    with lock:
        mine = count
        os.write(2, b"x\n")
        os.sched_yield()
        count = mine + 1
    answer = {"type": body["type"] + "_ok", "in_reply_to": body["msg_id"], "id": mine}
    text = json.dumps({"src": message["dest"], "dest": message["src"], "body": answer})
    os.write(1, f"{text}\n".encode())


for line in sys.stdin:
    threading.Thread(target=handle, args=(json.loads(line),)).start()
