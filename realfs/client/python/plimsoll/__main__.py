"""Runs the jobs of a module: `python -m plimsoll jobs`."""

from __future__ import annotations

import argparse
import importlib
import logging
import signal
import sys

from ._app.app import App
from ._errors import PlimsollError


def _find_app(name: str) -> App:
    module_name, _, attribute = name.partition(":")
    module_name = module_name.removesuffix(".py").replace("/", ".")
    try:
        module = importlib.import_module(module_name)
    except ModuleNotFoundError as error:
        if error.name is None or not f"{module_name}.".startswith(f"{error.name}."):
            raise
        sys.exit(f"plimsoll: there is no module {module_name}; run this where `import {module_name}` works")
    apps = {id(value): value for name, value in vars(module).items() if isinstance(value, App) and attribute in ("", name)}
    if len(apps) != 1:
        sys.exit(f"plimsoll: {name} has {len(apps)} apps; give it `app = plimsoll.App()`, or name one as in {module_name}:app")
    return apps.popitem()[1]


def main() -> None:
    parser = argparse.ArgumentParser("python -m plimsoll", description="Runs the jobs of an App until SIGTERM or SIGINT.")
    parser.add_argument("module", help="the module that has the App, such as shop.jobs or shop.jobs:app")
    parser.add_argument("--concurrency", type=int, default=1, metavar="N", help="run so many jobs at once (default: 1)")
    parser.add_argument("--queue", action="append", metavar="NAME", help="serve this queue, and not all; can be repeated")
    arguments = parser.parse_args()
    app = _find_app(arguments.module)
    # This does nothing if the module has set up its own logging.
    logging.basicConfig(format="%(asctime)s %(levelname)s %(message)s", level=logging.INFO)
    try:
        worker = app.worker(concurrency=arguments.concurrency, queues=arguments.queue)
    except ValueError as error:
        sys.exit(f"plimsoll: {error}")
    queues = ", ".join(source.queue for source in worker._sources)
    logging.getLogger("plimsoll").info("the worker serves %s at %s", queues, app.client.current_address)
    try:
        worker.run()
    except PlimsollError as error:
        sys.exit(f"plimsoll: {error}")
    except KeyboardInterrupt:
        sys.exit(128 + signal.SIGINT)


if __name__ == "__main__":
    main()
