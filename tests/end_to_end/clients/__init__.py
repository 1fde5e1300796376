"""Every client of the check. To add one, subclass `base.Client` and name it here. A new port also needs a line in `broker.LISTENERS`."""

from . import cli, http, kafka, python, redis, rust, share, typescript

CLIENTS = {
    "rust-threads": rust.Threads,
    "rust-tasks": rust.Tasks,
    "rust-publisher": rust.Publisher,
    "python-threads": python.Threads,
    "python-tasks": python.Tasks,
    "typescript": typescript.Typescript,
    "cli": cli.Cli,
    "cli-exec": cli.Exec,
    "http": http.Http,
    "event-source": http.EventSource,
    "page": http.Page,
    "redis-cli": redis.RedisCli,
    "redis-py": redis.RedisPy,
    **{name: redis.library(name) for name in ("ioredis", "node-redis", "go-redis", "Jedis", "redis-rs")},
    **kafka.CLIENTS,
    **share.CLIENTS,
}
