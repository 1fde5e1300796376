import redis


def test_the_order_outlasts_a_crash(plimsoll_broker):
    redis.Redis(plimsoll_broker.host, plimsoll_broker.port).xadd("orders", {"id": 17})
    plimsoll_broker.kill()
    plimsoll_broker.start()
    assert redis.Redis(plimsoll_broker.host, plimsoll_broker.port).xlen("orders") == 1
