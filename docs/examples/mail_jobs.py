from plimsoll import App

app = App("127.0.0.1:7717")


@app.queue
def mail(to: str) -> None:
    print("sending to", to, flush=True)
