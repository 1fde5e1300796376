"""aiokafka as a client of isolation.py."""

import asyncio
import sys

from aiokafka import AIOKafkaConsumer, AIOKafkaProducer, TopicPartition


async def transact(address: str, *outcomes: str) -> None:
    async with AIOKafkaProducer(bootstrap_servers=address, transactional_id="shop") as producer:
        for number, outcome in enumerate(outcomes):
            await producer.begin_transaction()
            await producer.send_and_wait("t", outcome.encode(), key=outcome.encode())
            await producer.send_offsets_to_transaction({TopicPartition("t", 0): number}, "g")
            if outcome == "commit":
                await producer.commit_transaction()
            else:
                await producer.abort_transaction()


async def consume(address: str, level: str) -> None:
    settings = {"isolation_level": level, "auto_offset_reset": "earliest", "max_partition_fetch_bytes": 4096}
    async with AIOKafkaConsumer("t", bootstrap_servers=address, **settings) as consumer:
        async for record in consumer:
            print(record.offset, record.value.decode(), flush=True)


asyncio.run({"transact": transact, "consume": consume}[sys.argv[1]](*sys.argv[2:]))
