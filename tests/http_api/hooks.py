"""The refusals of valid requests that schemathesis must accept, because no schema can state their rules."""

import schemathesis
from schemathesis.openapi.checks import RejectedPositiveData

RULES = [
    # An index in `nulls` must be that of an empty header of the same message.
    "can be null",
    # Whether a topic can have partitions depends on its name.
    "can have only one partition",
    # Whether a name with # is that of a partition depends on the other topics.
    "is only a partition",
    # OpenAPI can't say that parameters exclude each other.
    "send only one of",
    "give either this, an id or a key",
    # Whether a bare offset is enough depends on the topic.
    "has several partitions",
    "each with its own offsets and groups",
    # So does whether growth would break the order of a key.
    "would overtake unfinished ones",
    # So does the least number of partitions.
    "their number can only grow",
    # Their greatest number depends on the broker's settings.
    "that --max-topics allows",
    # An offset is refused with `extend` only if the queue exists already.
    "extend needs start, end or time",
    # The clock decides where a queue can begin.
    "from.time_ms is in the future",
    "from.time_ms looks like seconds",
    # Each topic has its own limit for a message.
    "raise its max-message-bytes",
    # Which priorities there are depends on the topic, and they exclude other partitions.
    "has no priorities",
    "has the priorities 0 to",
    "each priority is a partition",
    # They also exclude compaction, and a queue with order=key, whichever comes first.
    "both priorities and compaction",
    "is a priority, and there can be",
    "which priorities would break",
    "which would break order=key",
    "debounce can't tell the latest job",
    # Whether a setting has an effect depends on those that the queue has.
    "has no effect without",
    "so a retry-ms of",
    # So does whether the settings for keys go together, and whether a queue knows its keys.
    "key-concurrency and key-rate need turns",
    "so key-concurrency must be off",
    "and debounce only the latest",
    "so debounce-max-ms must be off",
    "set fair=yes",
    # One field narrows another.
    "because the key is paused for so long",
    "belongs to one job",
    # Answers, which have the same schema, show 0 for these settings.
    "or off to retry it for ever",
    "or off for no limit",
    # A flow and a delay each take one of a message's headers.
    "at most 1000 headers",
    # Ids are in all messages of a list, or in none.
    "give an id to each message",
    # Whether an id is in use depends on earlier requests.
    "has this id, and another key or value",
    # So does what a flow takes.
    "exists with another follow-up",
    "open a flow with another name",
    "which can remove a job",
    "which can replace a job",
    # Only the broker knows its time zones, its cron patterns, and where a page of a list has ended.
    "is no time zone",
    "cron pattern",
    "the cursor of a job",
    "take it from `next` of the previous answer",
]


@schemathesis.hook
def filter_failure(context, failure, case, response):
    return not (isinstance(failure, RejectedPositiveData) and any(rule in response.text for rule in RULES))
