"""Links that carry only so much: slow_links.py BYTES-PER-SECOND LISTEN-PORT:TARGET-PORT...

Each connection to a listening port is handed on to its target, on this machine; each link carries so many bytes a second
in each direction, with little on its way."""

import asyncio
import sys

PIECE = 16384


async def carry(reader, writer, rate):
    loop = asyncio.get_running_loop()
    free_at = 0
    try:
        while data := await reader.read(PIECE):
            free_at = max(free_at, loop.time()) + len(data) / rate
            await asyncio.sleep(free_at - loop.time())
            writer.write(data)
            await writer.drain()
    except ConnectionError:
        pass
    finally:
        writer.close()


async def open_link(rate, port, target):
    async def accept(reader, writer):
        try:
            far_reader, far_writer = await asyncio.open_connection("127.0.0.1", target, limit=PIECE)
        except OSError:
            writer.close()
            return
        for end in (writer, far_writer):
            end.transport.set_write_buffer_limits(high=PIECE)
        await asyncio.gather(carry(reader, far_writer, rate), carry(far_reader, writer, rate))

    await asyncio.start_server(accept, "127.0.0.1", port, limit=PIECE)


async def main(rate, *links):
    for link in links:
        await open_link(float(rate), *map(int, link.split(":")))
    print("ready", flush=True)
    await asyncio.Event().wait()


if __name__ == "__main__":
    asyncio.run(main(*sys.argv[1:]))
