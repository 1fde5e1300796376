from plimsoll import Client, Transaction

with Client("127.0.0.1:7717") as client:
    transfer = Transaction(id="transfer-1")
    transfer.publish("-5", topic="debits")
    transfer.publish("+5", topic="credits")
    print("duplicate:", client.commit(transfer).duplicate)
