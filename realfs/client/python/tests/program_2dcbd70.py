"""A program for the library as released in 2dcbd70. Do not adapt it: it must run unchanged with every later version.

python3 program_2dcbd70.py ADDRESS
"""

import asyncio
import itertools
import sys

from plimsoll import AsyncClient, Client, Level, Message, PlimsollError, Publication, Published, Refused

with Client(sys.argv[1], user="anna", password="correct horse", tls=None, timeout=60, retry_for=60) as client:
    client.create("orders", retain_ms=3_600_000)
    client.alter("orders", retain_ms="default")
    first = client.publish("a", topic="orders", key=b"k", headers=[("to", "x")], sent_ms=5, id=(7, 1))
    assert repr(first) == "Published(offset=0, level=<Level.DURABLE: 3>)"
    assert {first, client.publish("a", topic="orders", id=["7", "1"])} == {Published(0, Level.DURABLE)}
    assert client.publish_batch([Publication("b"), Publication(b"c", "k", [], 6)], topic="orders", level=Level.WRITTEN).offset == 1
    assert client.force() is Level.DURABLE
    stored, refused = client.publish_all(["d", ""], topic="orders", producer=8, first=1, window=2)
    assert stored.offset == 3 and isinstance(refused, Refused) and refused.code == "EMPTY"

    [message] = client.fetch("billing", topic="orders", max=1, wait_ms=1000)
    assert message == Message(0, b"a", message.time_ms, b"k", (("to", b"x"),), 5, (7, 1))
    assert client.ack("billing", "0", topic="orders") == 1
    assert client.ack_at("billing", 0, Level.DURABLE, topic="orders") == (1, Level.DURABLE)
    assert client.seek("billing", "time=0", topic="orders") == client.find_time(0, topic="orders") == 0
    assert client.groups("orders")[0]["name"] == "billing"
    client.delete("orders", "billing")

    assert client.open("jobs", 1, topic="orders") == 1
    assert [job.offset for job in client.reserve("jobs", topic="orders", max=3)] == [1, 2, 3]
    assert client.claim("jobs", topic="orders")[0].deliveries == 2
    client.extend("jobs", 1, 60_000, topic="orders")
    client.confirm("jobs", 1, topic="orders")
    assert client.confirm_at("jobs", 2, level=Level.DURABLE, topic="orders") is Level.DURABLE
    client.abort("jobs", 3, topic="orders", delay_ms=0)
    assert client.queues("orders")[0]["confirmed"] == "3"

    endless = client.publish_all(map(str, itertools.count()), window=4)
    assert next(endless).offset == 0
    endless.close()
    client.close()
    try:
        client.read(0, topic="nowhere")
    except PlimsollError as error:
        print(error.code)


async def main():
    async with AsyncClient(sys.argv[1], consumer="w1") as client:
        outcomes = client.publish_all(["e", Publication("f")], topic="orders")
        assert [outcome.offset async for outcome in outcomes] == [4, 5]
        await outcomes.aclose()
        await asyncio.create_task(client.publish("g", topic="orders"))
        print(b"".join(message.value for message in await client.read(0, topic="orders")).decode())
        await client.delete("orders")
        assert [topic["name"] for topic in await client.topics()] == ["default"]


asyncio.run(main())
