"""FastStream on a stream. Arguments: the port, and the name of a case."""

import asyncio
import sys
from typing import Any

from faststream.redis import RedisBroker, StreamSub
from redis.asyncio import Redis

URL = f"redis://127.0.0.1:{sys.argv[1]}"
ORDERS = [{"order": number, "customer": "Zoë"} for number in range(20)]


async def publish_and_expect(broker: RedisBroker, arrived: list[Any]) -> None:
    await broker.start()
    # A subscriber without a group starts at `$`, and nothing tells when its first read has reached the server.
    await asyncio.sleep(1)
    for order in ORDERS:
        await broker.publish(order, stream="orders")
    for _ in range(100):
        if len(arrived) >= len(ORDERS):
            break
        await asyncio.sleep(0.1)
    # Time for the last confirmation, and for a duplicate to show.
    await asyncio.sleep(0.5)


async def plain(broker: RedisBroker, _: Redis) -> None:
    arrived: list[Any] = []

    @broker.subscriber(stream="orders")
    async def handle(order: dict[str, Any]) -> None:
        arrived.append(order)

    await publish_and_expect(broker, arrived)
    assert arrived == ORDERS, arrived


async def batch(broker: RedisBroker, _: Redis) -> None:
    arrived: list[Any] = []
    sizes: list[int] = []

    @broker.subscriber(stream=StreamSub("orders", batch=True))
    async def handle(orders: list[dict[str, Any]]) -> None:
        arrived.extend(orders)
        sizes.append(len(orders))
        # Messages pile up meanwhile, so that a batch has more than one.
        await asyncio.sleep(1)

    await publish_and_expect(broker, arrived)
    assert arrived == ORDERS, arrived
    assert max(sizes) > 1, sizes


async def group(broker: RedisBroker, client: Redis) -> None:
    arrived: list[Any] = []

    @broker.subscriber(stream=StreamSub("orders", group="billing", consumer="1"))
    @broker.subscriber(stream=StreamSub("orders", group="billing", consumer="2"))
    async def handle(order: dict[str, Any]) -> None:
        arrived.append(order)

    await publish_and_expect(broker, arrived)
    assert sorted(arrived, key=lambda order: order["order"]) == ORDERS, arrived
    pending = await client.xpending("orders", "billing")
    assert pending["pending"] == 0, pending


async def maxlen(broker: RedisBroker, client: Redis) -> None:
    arrived: list[int] = []
    publisher = broker.publisher(stream=StreamSub("orders", maxlen=10))
    await broker.connect()
    # FastStream trims with `~`, so it takes more than 100 messages before any is removed.
    for number in range(125):
        await broker.publish(number, stream="orders", maxlen=10)
    first = await client.xlen("orders")
    for number in range(125, 250):
        await publisher.publish(number)
    kept = await client.xlen("orders")
    assert 10 <= first <= 110 and 10 <= kept <= 110, (first, kept)

    @broker.subscriber(stream=StreamSub("orders", last_id="0"))
    async def handle(number: int) -> None:
        arrived.append(number)

    await broker.start()
    for _ in range(100):
        if 249 in arrived:
            break
        await asyncio.sleep(0.1)
    assert arrived == list(range(250 - kept, 250)), arrived


async def main() -> None:
    case = {"plain": plain, "batch": batch, "group": group, "maxlen": maxlen}[sys.argv[2]]
    broker = RedisBroker(URL)
    async with Redis.from_url(URL) as client:
        try:
            await case(broker, client)
        finally:
            await broker.stop()
    print("DONE")


asyncio.run(main())
