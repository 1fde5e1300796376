from plimsoll import App, current_job, set_progress

app = App("127.0.0.1:7717")


@app.queue(max_deliveries=5, timeout="5m")
def page(number: int) -> str:
    set_progress("half")
    return f"page {number}"


@app.queue
async def book(title: str) -> str:
    return f"{title}: {await current_job().results_async(page)}"


if __name__ == "__main__":
    print(page.options(id="cover").add(0).result())
    print(book.options(id="atlas", after=[page.job(number) for number in (1, 2, 3)]).add("Atlas").result())
