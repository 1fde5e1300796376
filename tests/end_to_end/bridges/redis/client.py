"""redis-py: threads share one client and its pool."""

import contextlib
import json
import sys
import threading
from concurrent.futures import ThreadPoolExecutor

import redis


def on_connect(connection):
    connection.on_connect()
    connection.send_command("ENABLE", "duplicates")
    # An older broker refuses it.
    with contextlib.suppress(redis.ResponseError):
        connection.read_response()


def call(number, *words):
    try:
        reply = [number, None, client.execute_command(*words)]
    except Exception as error:
        reply = [number, repr(error), None]
    with output:
        print(json.dumps(reply), flush=True)


client = redis.Redis("127.0.0.1", int(sys.argv[1]), decode_responses=True, redis_connect_func=on_connect)
output = threading.Lock()
with ThreadPoolExecutor() as threads:
    for line in sys.stdin:
        threads.submit(call, *line.rstrip("\n").split("\t"))
