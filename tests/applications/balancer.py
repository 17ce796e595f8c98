"""balancer.py: a TCP load balancer before the nodes' plain listeners, as users put one there.

Each client gets an address of its own, so the test knows which node serves it, and how often a node broke its connection.
"""

import asyncio
import itertools
import threading


class Address:
    """Where one client connects."""

    def __init__(self, balancer, home):
        self.balancer = balancer
        self.home = home  # the node that is tried first; None: all take turns
        self.port = None
        self.node = None  # that serves the newest connection
        self.broken = 0   # connections that a node ended

    async def serve(self, reader, writer):
        node_reader, node_writer = await self._connect()
        to_node = asyncio.ensure_future(self._copy(reader, node_writer, self.balancer.rewrite))
        from_node = asyncio.ensure_future(self._copy(node_reader, writer))
        done, _ = await asyncio.wait([to_node, from_node], return_when=asyncio.FIRST_COMPLETED)
        if any(task.result() in (node_reader, node_writer) for task in done):
            self.broken += 1
        for side in (writer, node_writer):
            side.close()
        await asyncio.wait([to_node, from_node])

    async def _connect(self):
        while True:
            turns = itertools.islice(self.balancer.turns, len(self.balancer.nodes))
            for self.node in itertools.chain([self.home] if self.home else [], turns):
                try:
                    return await asyncio.open_connection(self.node.host, self.node.plain_port)
                except OSError:
                    pass
            await asyncio.sleep(0.02)

    @staticmethod
    async def _copy(reader, writer, rewrite=bytes):
        """Until one of them ends: returns that one."""
        while True:
            try:
                data = await reader.read(65536)
            except OSError:
                data = None
            if not data:
                return reader
            try:
                writer.write(rewrite(data))
                await writer.drain()
            except OSError:
                return writer


class Balancer:
    """Runs in a thread of its own. Use it in a `with` statement."""

    def __init__(self, nodes, rewrite=bytes):
        self.rewrite = rewrite  # of what clients send
        self.nodes = nodes
        self.servers = []
        self.turns = itertools.cycle(nodes)
        self.loop = asyncio.new_event_loop()
        self.thread = threading.Thread(target=self.loop.run_forever, daemon=True)

    def __enter__(self):
        self.thread.start()
        return self

    def __exit__(self, *_):
        asyncio.run_coroutine_threadsafe(self._end_connections(), self.loop).result()
        self.loop.call_soon_threadsafe(self.loop.stop)
        self.thread.join()

    async def _end_connections(self):
        """Those of programs that have ended close by themselves."""
        for server in self.servers:
            server.close()
        others = asyncio.all_tasks() - {asyncio.current_task()}
        if others:
            await asyncio.wait(others, timeout=2)

    def address(self, home=None, port=None):
        """A new one."""
        address = Address(self, home)
        server = asyncio.run_coroutine_threadsafe(asyncio.start_server(address.serve, "127.0.0.1", port), self.loop).result()
        self.servers.append(server)
        address.port = server.sockets[0].getsockname()[1]
        return address
