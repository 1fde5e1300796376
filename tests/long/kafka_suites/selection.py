"""The tests that are run: those that talk to a broker.

Each is named, because other tests in these packages mention hosts and ports that are not ours. Read a test before you
add it, and read what has changed before you raise a version.
"""

from __future__ import annotations

from typing import NamedTuple

import packages

FRANZ_GO = packages.FRANZ_TESTS
KAFKA_GO = "0.4.51"


class Package(NamedTuple):
    path: str
    version: str
    tests: list[str]


# This subtest dials localhost:9999, and expects no broker there. Also left out are kafka-go's TestErrorCannotConnect*,
# which judge no broker either, and TestDialerResolver, which names example.com and port 80.
NEVER_RUN = ["TestWriter/running_out_of_max_attempts_should_return_an_error"]
# These subtests panic, which would end their siblings. Each gets a process of its own.
RUN_ALONE = [
    "TestReaderConsumerGroup/consumer_group_commits_on_close",
    "TestReaderConsumerGroup/verify_offset_committed",
    "TestReaderConsumerGroup/verify_offset_committed_when_using_interval_committer",
]
# Its subtest 848 skips itself unless an earlier test in the same process has asked for the broker's versions.
RUN_TWICE = ["TestGroupSimple"]

FRANZ_GO_PACKAGES = [
    Package(
        "github.com/twmb/franz-go/pkg/kgo",
        FRANZ_GO,
        """
        Test848RegexBrokerResolves TestAddRemovePartitions TestClient_Produce TestClient_ProduceLargeMessages
        TestConsumeMaxDecompressBatchBytes TestConsumeRegex TestConsumeRegexShareSkipsInternal
        TestConsumeTopicRetrieval TestConsumeTopicRetrieval_Many TestDirectPartitionPurge TestGroupETL TestGroupSimple
        TestHookPollStart TestIssue1034 TestIssue325 TestIssue337 TestIssue434 TestIssue523 TestIssue648 TestIssue769
        TestIssue810 TestIssue831 TestIssue865 TestIssueFetchLargerThanBrokerMaxReadBytes
        TestIssueProduceBrokerTooOldFailsRecords TestIssueProduceSyncManualPartitionNegativeDoesNotPanic TestOAuthAuth
        TestPauseIssue489 TestPauseIssueOct2023 TestPing TestPooling TestSCRAMAuth TestSCRAMAuthBadCredentials
        TestShareGroup TestShareGroupAckOnClose TestShareGroupETL TestShareGroupOffsetsAdmin TestTxnEtl
        TestUnknownGroupOffsetFetchPinned
        """.split(),
    ),
]
KAFKA_GO_PACKAGES = [
    Package(
        "github.com/segmentio/kafka-go",
        KAFKA_GO,
        """
        TestAlterUserScramCredentials TestBatchDontExpectEOF TestClient TestClientAddOffsetsToTxn
        TestClientAddPartitionsToTxn TestClientAlterClientQuotas TestClientAlterConfigs
        TestClientAlterPartitionReassignments TestClientAlterPartitionReassignmentsMultiTopics TestClientApiVersions
        TestClientCreateACLs TestClientCreatePartitions TestClientCreatePartitionsNoAssignments TestClientCreateTopics
        TestClientDeleteACLs TestClientDeleteGroups TestClientDeleteOffset TestClientDeleteTopics
        TestClientDescribeACLs TestClientDescribeConfigs TestClientDescribeGroups TestClientElectLeaders
        TestClientFetch TestClientFetchCompressed TestClientFindCoordinator TestClientHeartbeat
        TestClientIncrementalAlterConfigs TestClientInitProducerId TestClientJoinGroup TestClientLeaveGroup
        TestClientListGroups TestClientListOffsets TestClientListPartitionReassignments TestClientMetadata
        TestClientOffsetCommit TestClientPipeline TestClientProduce TestClientProduceAndConsume
        TestClientProduceCompressed TestClientProduceEmptyRecords TestClientProduceNilRecords TestClientRawProduce
        TestClientRawProduceCompressed TestClientRawProduceEmptyRecords TestClientRawProduceNilRecords
        TestClientSyncGroup TestClientTxnOffsetCommit TestCloseLeavesGroup TestConn TestConnCreateTopics
        TestConsumerGroup TestConsumerGroupWithGroupTopicsMultiple TestConsumerGroupWithGroupTopicsSingle
        TestConsumerGroupWithMissingTopic TestConsumerGroupWithTopic TestDescribeUserScramCredentials TestDialer
        TestDialerTLS TestOffsetFetchRequestWithNoTopic TestOffsetFetchRequestWithOneTopic TestReadPartitionsNoTopic
        TestReadTruncatedMessages TestReader TestReaderConsumerGroup TestReaderOnNonZeroPartition
        TestReaderReadCompactedMessage TestReaderTruncatedResponse TestRebalanceTooManyConsumers
        TestUnsupportedSASLMechanism TestWriteV2RecordBatch TestWriter
        """.split(),
    ),
    Package(
        "github.com/segmentio/kafka-go/compress", KAFKA_GO, ["TestCompressedMessages", "TestMixedCompressedMessages"]
    ),
    Package("github.com/segmentio/kafka-go/sasl", KAFKA_GO, ["TestSASL"]),
    Package("github.com/segmentio/kafka-go/topics", KAFKA_GO, ["TestListRe"]),
]
SUITES = {"franz-go": FRANZ_GO_PACKAGES, "kafka-go": KAFKA_GO_PACKAGES}
