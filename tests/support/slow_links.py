"""Round trips between the nodes of a cluster, by proxies on loopback."""

import asyncio
import contextlib
import functools
import threading


async def carry(reader, writer, seconds):
    loop = asyncio.get_running_loop()
    with contextlib.suppress(OSError):
        while data := await reader.read(1 << 20):
            loop.call_later(seconds, lambda late=data: writer.is_closing() or writer.write(late))
    loop.call_later(seconds, writer.close)


async def serve(target, seconds, reader, writer):
    try:
        far_reader, far_writer = await asyncio.open_connection(*target.split(":"))
        await asyncio.gather(carry(reader, far_writer, seconds), carry(far_reader, writer, seconds))
    except (OSError, asyncio.CancelledError):
        writer.close()


def start_far_apart(nodes, round_trip):
    """Starts the members, with this many seconds between them. Each listens on the port of node
    N + 3, and a proxy has its own."""
    async def run():
        async with contextlib.AsyncExitStack() as servers:
            for node in nodes:
                delay = functools.partial(serve, nodes.peer(node.number + 3), round_trip / 2)
                servers.callback((await asyncio.start_server(delay, *node.peer.split(":"))).close)
            await asyncio.to_thread(ended.wait)

    ended = threading.Event()
    proxies = threading.Thread(target=asyncio.run, args=(run(),))
    proxies.start()
    nodes.callback(proxies.join)
    nodes.callback(ended.set)
    for node in nodes:
        hidden = nodes.peer(node.number + 3)
        flags = () if "etcd" in nodes.kind else ("--listen-peers", hidden)
        node.launch(*flags, peer=hidden)
    return [node.await_ready() for node in nodes]
