import sys

from confluent_kafka import Consumer, KafkaException, Producer

broker = {"bootstrap.servers": sys.argv[1]}

producer = Producer({**broker, "transactional.id": "billing-1"})
# This aborts the transaction that an earlier run has left open.
producer.init_transactions()

consumer = Consumer({**broker, "group.id": "billing", "auto.offset.reset": "earliest",
                     "enable.auto.commit": False, "isolation.level": "read_committed"})
consumer.subscribe(["orders"])
try:
    while True:
        order = consumer.poll(1)
        if order is None:
            continue
        if order.error():
            raise KafkaException(order.error())
        producer.begin_transaction()
        producer.produce("invoices", b"invoice for " + order.value())
        offsets = consumer.position(consumer.assignment())
        producer.send_offsets_to_transaction(offsets, consumer.consumer_group_metadata())
        producer.commit_transaction()
finally:
    consumer.close()
