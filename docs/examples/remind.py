from plimsoll import Client

with Client("127.0.0.1:7717") as client:
    client.create("reminders", partitions=4)
    client.create_queue("remind", topic="reminders")
    job = client.publish("call anna", topic="reminders", key="anna", delay=3600)
    print("scheduled", job.position)
    print("cancelled", client.cancel("remind", job, topic="reminders"))
