"""Stand-ins for the real work of the shop."""

import asyncio
import random
import sys
import time
from collections.abc import Callable


def say(line: str) -> None:
    sys.stdout.write(f"{line}\n")
    sys.stdout.flush()


def render_invoice(number: int, report: Callable[[str], None]) -> str:
    for step in (1, 2, 3):
        time.sleep(0.15)
        report(f"{step} of 3")
    return f"https://example.com/invoices/{number}.pdf"


async def send_to_partner(tenant: str, sku: str) -> int:
    """Returns the status of the partner's response."""
    await asyncio.sleep(0.02)
    if random.random() < 0.05:
        return 429
    say(f"imported {sku} for {tenant}")
    return 200


def index(doc: str, version: int) -> None:
    say(f"indexed {doc} in version {version}")


def render_page(number: int) -> str:
    time.sleep(0.1)
    return f"page-{number}"


def zip_pages(title: str, pages: list[str]) -> str:
    return f"{title}.zip with {len(pages)} pages, from {pages[0]} to {pages[-1]}"


def clean_up() -> None:
    say("cleaned up")
