from plimsoll import Client, Gap, Transaction

with Client("127.0.0.1:7717") as client:
    while jobs := client.reserve("billing", topic="orders", wait_ms=1000):
        for job in jobs:
            if isinstance(job, Gap):
                continue
            transaction = Transaction()
            transaction.publish(b"invoice for " + job.value, topic="invoices")
            transaction.confirm("billing", job, topic="orders")
            client.commit(transaction)
