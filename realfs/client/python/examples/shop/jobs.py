"""The jobs of a shop. `python shop.py` adds them, and `python -m plimsoll jobs --concurrency 8` runs them."""

import services
from plimsoll import App, RetryLater, current_job, set_progress

app = App()


@app.queue(max_deliveries=10, timeout="5m")
def invoices(number: int) -> dict[str, str]:
    return {"url": services.render_invoice(number, set_progress)}


@app.queue(key_concurrency=2, key_rate="50/s")
async def imports(tenant: str, sku: str) -> None:
    if await services.send_to_partner(tenant, sku) == 429:
        raise RetryLater(200, pause_key=True)


@app.queue
def books(title: str) -> str:
    return services.zip_pages(title, current_job().results(pages))


reindex = app.queue("reindex", debounce="1s")(services.index)
pages = app.queue("pages")(services.render_page)
app.schedule("clean-up", "0 3 * * *", app.queue("nightly")(services.clean_up).job(), zone="Europe/Berlin")
