"""The tests that do not pass, each with its reason. A name includes the subtests below it."""

from __future__ import annotations

from enum import Enum
from typing import NamedTuple

from selection import RUN_ALONE


class Reason(Enum):
    # `run` checks that the table "What is refused" in docs/kafka.md has the entry's words.
    REFUSED = "refused"
    NOT_YET = "not built yet"
    MORE_LENIENT = "more lenient than Kafka's default"
    # `run --kafka` checks this.
    AS_ON_KAFKA = "as on one Kafka node"


class Expected(NamedTuple):
    outcome: str
    reason: Reason
    words: str


def entries(outcome: str, reason: Reason, words: str, *tests: str) -> dict[str, Expected]:
    return dict.fromkeys(tests, Expected(outcome, reason, words))


FRANZ_GO = {
    **entries("FAIL", Reason.REFUSED, "OAuth", "TestOAuthAuth"),
    **entries(
        "SKIP", Reason.AS_ON_KAFKA, "the broker advertises Produce 2",
        "TestIssueProduceBrokerTooOldFailsRecords",
    ),
}
KAFKA_GO = {
    **entries(
        "FAIL", Reason.MORE_LENIENT, "a session timeout of 3 s is valid",
        "TestConn/test_join_group_with_an_invalid_refreshTimeout",
    ),
    **entries("FAIL", Reason.REFUSED, "ACLs", "TestClientCreateACLs", "TestClientDeleteACLs", "TestClientDescribeACLs"),
    **entries("FAIL", Reason.REFUSED, "quotas", "TestClientAlterClientQuotas"),
    **entries(
        "FAIL", Reason.REFUSED, "SCRAM credentials",
        "TestAlterUserScramCredentials", "TestDescribeUserScramCredentials",
    ),
    # It signs in and writes at one port, and then deletes the topic at the other. Here those are two brokers.
    **entries(
        "FAIL", Reason.REFUSED, "without a sign-in",
        "TestWriter/writing_a_message_with_SASL_Plain_authentication",
    ),
    # They look for the deleted topic with a request that creates it again, and expect it to be missing in the response.
    **entries(
        "FAIL", Reason.REFUSED, "delayed auto-creation",
        "TestConn/test_delete_topics", "TestConn/test_delete_topics_with_an_invalid_topic",
    ),
    **entries("FAIL", Reason.AS_ON_KAFKA, "the test needs segments of 200 bytes", "TestReaderReadCompactedMessage"),
    **entries("FAIL", Reason.AS_ON_KAFKA, "the test's own helper calls a nil function", *RUN_ALONE),
    **entries(
        "FAIL", Reason.AS_ON_KAFKA, "the test expects 12 records from a partition with 8",
        "TestReaderConsumerGroup/consumer_group_rebalance",
    ),
    **entries(
        "SKIP", Reason.AS_ON_KAFKA, "the test skips itself from Kafka 3 on",
        "TestClientAddOffsetsToTxn", "TestClientAddPartitionsToTxn", "TestClientInitProducerId",
        "TestClientTxnOffsetCommit",
    ),
    **entries(
        "SKIP", Reason.AS_ON_KAFKA, "the test always skips itself",
        "TestConsumerGroupWithMissingTopic", "TestReadTruncatedMessages",
    ),
}
EXPECTED = {"franz-go": FRANZ_GO, "kafka-go": KAFKA_GO}
