"""The HTTP API: a pool of connections that are kept alive, and in Chromium the EventSource and the web page."""

import http.client
import json
import re
import threading
import time

from browser import Browser
from ledger import Receipt
from processes import PATIENCE, wait_until
from rig import CallError

from .base import COUNT, LEASE_MS, WAIT_MS, Client, batch_receipts, id_text


class Http(Client):
    listener = "http"

    def open(self):
        self.pool = []

    def close(self):
        for connection in self.pool:
            connection.close()

    def post(self, path, **body):
        try:
            connection = self.pool.pop()
        except IndexError:
            connection = http.client.HTTPConnection(self.lane.proxy.address, timeout=PATIENCE)
        try:
            connection.request("POST", f"/v1/topics/{self.topic}/{path}", json.dumps(body), {"Content-Type": "application/json"})
            response = connection.getresponse()
            # http.client takes a cut within the headers for an empty body.
            answer = json.loads(response.read())
        except (OSError, http.client.HTTPException, json.JSONDecodeError) as error:
            connection.close()
            raise CallError(repr(error)) from error
        self.pool.append(connection)
        if response.status in (409, 429, 502, 503):
            raise CallError(answer)
        assert response.status < 300 and answer.get("level", "DURABLE") == "DURABLE", answer
        return answer

    def publish(self, messages):
        entries = [{"value": message.value, "headers": message.headers} for message in messages]
        body = entries[0] if len(entries) == 1 else {"messages": entries}
        if messages[0].id:
            body["id"] = id_text(messages[0])
        answer = self.post("messages", **body)
        return batch_receipts(messages, answer["offset"], answer.get("duplicate", False))

    def take(self, path, **body):
        answer = self.post(path, consumer=self.name, max=COUNT, wait_ms=WAIT_MS, **body)
        return [(message["offset"], message["value"]) for message in answer["messages"]]

    def fetch(self, group):
        return self.take(f"groups/{group}/fetch")

    def ack(self, group, offset):
        self.post(f"groups/{group}/ack", consumer=self.name, offset=offset)

    def reserve(self, queue):
        return self.take(f"queues/{queue}/reserve", lease_ms=LEASE_MS)

    def confirm(self, queue, offset):
        self.post(f"queues/{queue}/confirm", consumer=self.name, offsets=[offset])


class EventSource(Http):
    consumers = {"follow": "follower"}
    browser = None

    def subscribe(self, query=""):
        if not self.browser:
            self.browser, url = Browser(self.lane.processes), f"http://{self.lane.proxy.address}/healthz"
            assert wait_until(lambda: self.browser.load(url)), f"Chromium can't load {url}"
        self.browser.evaluate(f"""
            var received = [], source = new EventSource("/v1/topics/{self.topic}/events{query}");
            source.onmessage = (event) => received.push(JSON.parse(event.data));
        """)

    def is_open(self):
        return self.browser.evaluate("source.readyState == EventSource.OPEN")

    def follow(self, follower):
        if not self.browser:
            self.subscribe("?offset=0")
        asked = time.monotonic()
        time.sleep(0.2)
        messages, is_closed = self.browser.evaluate("[received.splice(0), source.readyState == EventSource.CLOSED]")
        for message in messages:
            follower.processed(message["offset"], message["value"], asked)
        # The browser connects again by itself, except after an error status or a cut within the headers. The page is told of that.
        if is_closed:
            self.subscribe(f"?offset={max(follower.offsets, default=-1) + 1}")
            raise CallError("the EventSource was closed")

    def close(self):
        super().close()
        if self.browser:
            self.browser.close()


class Page(Http):
    """Publishes with the form of the web page, and believes what the page then shows. It consumes over HTTP."""

    has_attributes = False
    # Chromium repeats a request if a connection that it has used before is cut without a reply.
    may_resend = True

    def open(self):
        super().open()
        self.browser, self.is_loaded, self.lock = None, True, threading.Lock()

    def publish(self, messages):
        with self.lock:
            self.show_form()
            receipts = [self.submit(message.value) for message in messages]
        if not any(receipts):
            raise CallError("the page shows an error")
        return receipts

    def show_form(self):
        url = f"http://{self.lane.proxy.address}/"
        self.browser = self.browser or Browser(self.lane.processes)
        # After a failed load the browser may navigate at any moment, so no script runs until one has succeeded.
        self.is_loaded = self.is_loaded or self.browser.load(url)
        if not self.is_loaded:
            raise CallError("the page was cut off")
        load = "import('/publish.js').then((it) => { publisher = it.publisher; }).finally(() => { ended = true; })"
        self.browser.evaluate(f"var publisher, ended = false; {load}")
        wait_until(lambda: self.browser.evaluate("window.ended !== false"))
        if self.browser.evaluate("typeof publisher") != "function":
            self.is_loaded = False
            raise CallError("the script of the page was cut off")
        topic = json.dumps({"name": self.topic, "metrics": {}, "partitions": []})
        self.browser.evaluate(f"var [, form, failure] = publisher({topic}); document.body.append(form)")
        self.browser.evaluate("var submit = form.querySelector('button[type=submit]')")

    def submit(self, value):
        self.browser.evaluate(f"form.elements.value.value = {json.dumps(value)}; submit.click()")
        assert wait_until(lambda: not self.browser.evaluate("submit.disabled")), "the form stays disabled"
        notice, failure = self.browser.evaluate("[document.getElementById('toast').textContent, failure.textContent]")
        assert bool(notice) != bool(failure), (notice, failure)
        return Receipt(int(re.sub(r"\D", "", notice))) if notice else None

    def close(self):
        super().close()
        if self.browser:
            self.browser.close()
