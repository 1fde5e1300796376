"""The loads of `tests/peers/kafka speed`. Each gets a new server, and yields the name and the figure of each row.

A row that is yielded several times gets the median.
"""

from collections.abc import Iterator

Rows = Iterator[tuple[str, float]]
JAVA_CLIENT_OPTIONS = ["-Xmx512m", "-XX:+UseSerialGC"]
