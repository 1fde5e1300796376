from plimsoll import Client, Message

with Client(["127.0.0.2:7717", "127.0.0.3:7717"]) as client:
    for message in client.read(0):
        if isinstance(message, Message):
            print(message.value.decode())
