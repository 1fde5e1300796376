"""What needs the packages `plimsoll-broker` and `opentelemetry-api`. A test in `tests/tests/job_libraries.rs` runs it."""

import unittest

from opentelemetry import trace
from plimsoll import App, current_job
from plimsoll.testing import running


class WithOtherPackages(unittest.TestCase):
    def test_a_test_has_its_own_broker_and_the_trace_context_reaches_the_jobs_that_follow(self):
        app, seen = App("127.0.0.1:1"), []

        @app.queue
        def q(name):
            seen.append((name, trace.get_current_span().get_span_context().trace_id))
            if name == "follow-up":
                current_job().add(q.job("added"))

        with running(app):
            for trace_id in (1, 2):
                with trace.use_span(trace.NonRecordingSpan(trace.SpanContext(trace_id, 7, is_remote=False))):
                    q.options(id="f", after=[q.job("member")]).add("follow-up")
            app.wait_until_idle()
        self.assertEqual((seen, app.client.current_address), ([("member", 1), ("follow-up", 1), ("added", 1)], "127.0.0.1:1"))
