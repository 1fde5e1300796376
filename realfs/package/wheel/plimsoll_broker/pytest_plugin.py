"""The fixture `plimsoll_broker`. pytest finds this module through an entry point of the package."""

from collections.abc import Iterator

import pytest

from . import Broker


@pytest.fixture
def plimsoll_broker() -> Iterator[Broker]:
    """An empty Plimsoll broker for this test, at `.address`, or `.host` and `.port`."""
    with Broker() as broker:
        yield broker
        print(broker.output, end="")  # pytest shows this if the test has failed.
