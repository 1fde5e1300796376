import sys
import time

import redis

client = redis.Redis(port=int(sys.argv[1]), protocol=3)
run = client.execute_command
run("CREATE", "@orders")
pipeline = client.pipeline(transaction=False)
for order in range(100):
    pipeline.execute_command("PUB", "orders", "DURABLE", f"order {order}", "key=customer 7")
assert pipeline.execute() == [[order, b"DURABLE"] for order in range(100)]
assert run("FETCH", "@orders", "billing", 60, 1000) == [[b"MSG", order, b"order %d" % order] for order in range(60)]
assert run("ACK", "@orders", "billing", 59) == 60

print("READY", flush=True)
sys.stdin.readline()

while True:
    try:
        # With an id it is stored once, however often it is sent.
        assert run("PUB", "orders", "DURABLE", "order 100", "id=7:1") == [100, b"DURABLE"]
        break
    except redis.ConnectionError:
        time.sleep(0.1)
rest = run("FETCH", "@orders", "billing", 100, 1000, "META")
assert [entry[1] for entry in rest] == list(range(60, 101)) and rest[0][3][b"key"] == b"customer 7"
assert run("RESERVE", "@orders", "mail", 1, 0, 30000) == [[b"MSG", 0, b"order 0"]]
assert run("CONFIRM", "@orders", "mail", 0) == 1

# The commands for streams.
assert client.xgroup_create("events", "mail", id="$", mkstream=True)
ids = [client.xadd("events", {"order": order, "customer": "c7"}) for order in range(3)]
assert ids == [b"0-1", b"1-1", b"2-1"] and client.xlen("events") == 3
first, second, third = [(name, {b"order": b"%d" % order, b"customer": b"c7"}) for order, name in enumerate(ids)]
assert client.xrange("events", min="1") == [second, third]
assert client.xread({"events": ids[0]}, count=1, block=1000) == {b"events": [[second]]}
assert client.xreadgroup("mail", "worker:1", {"events": ">"}, count=2) == {b"events": [[first, second]]}
assert client.xack("events", "mail", ids[0]) == 1
assert client.xpending("events", "mail")["consumers"] == [{"name": b"worker:1", "pending": 1}]
assert client.xreadgroup("mail", "worker:1", {"events": "0"}) == {b"events": [[second]]}
assert client.xautoclaim("events", "mail", "worker:2", min_idle_time=0)[1] == [second]
assert client.xclaim("events", "mail", "worker:3", min_idle_time=0, message_ids=[ids[1]]) == [second]
assert client.xinfo_stream("events")["last-entry"] == third
assert client.xinfo_groups("events")[0]["pending"] == 1
finish = client.pipeline().xadd("events", {"done": 1}).xack("events", "mail", ids[1])
assert finish.execute() == [b"3-1", 1]
try:
    client.pipeline().xadd("events", {"done": 1}).xack("events", "mail", ids[1]).execute()
    raise AssertionError("a message was confirmed twice")
except redis.exceptions.ExecAbortError:
    assert client.xlen("events") == 4
assert client.xgroup_destroy("events", "mail")
print("DONE")
