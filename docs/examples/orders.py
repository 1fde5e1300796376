from plimsoll import Client, Gap

with Client("127.0.0.1:7717") as client:
    client.create("orders")

    for number in (17, 18):
        # With an id, the broker stores the message once, even if it is sent again.
        result = client.publish(f"order {number}", topic="orders", id=f"order-{number}")
        print("offset", result.offset, "is", result.level.name)

    # This loop ends after a second without messages. A service would keep fetching.
    while messages := client.fetch("billing", topic="orders", wait_ms=1000):
        for message in messages:
            if isinstance(message, Gap):
                continue  # These offsets have no messages for this group, for example after retention.
            print("billing", message.value.decode())
            client.ack("billing", message, topic="orders")
