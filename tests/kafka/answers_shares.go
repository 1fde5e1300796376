// The stories of share groups (KIP-932).
package main

import (
	"fmt"
	"net"
	"os"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// The types of an acknowledgement.
const gap, accept, release, reject, renew = 0, 1, 2, 3, 4

// Epochs of a share session.
const opening, closing = 0, -1

// A member of the share group of the story.
type shareMember struct {
	id     string
	epoch  int32
	topics int
}

func (m *shareMember) heartbeat(label string, more F) {
	request := merged(F{"GroupID": name, "MemberID": m.id, "MemberEpoch": m.epoch}, more)
	response := ask(label, kmsg.ShareGroupHeartbeat, request).(*kmsg.ShareGroupHeartbeatResponse)
	if response.ErrorCode == 0 && response.MemberEpoch > 0 {
		m.epoch = response.MemberEpoch
	}
	if response.Assignment != nil {
		m.topics = len(response.Assignment.TopicPartitions)
	}
}

// Kafka assigns a topic only in a later heartbeat, when it has stored the state of its partitions.
func (m *shareMember) awaitAssignment() *shareMember {
	until(func() bool { m.heartbeat("", nil); return m.topics > 0 })
	return m
}

func (m *shareMember) leave(label string) {
	m.heartbeat(label, F{"MemberEpoch": leaving})
}

func joinShare(label, id string, more F) *shareMember {
	m := &shareMember{id: id, epoch: joining}
	m.heartbeat(label, merged(F{"SubscribedTopicNames": []string{name}}, more))
	return m
}

func describeShare(label string) kmsg.ShareGroupDescribeResponseGroup {
	response := ask(label, kmsg.ShareGroupDescribe, F{"GroupIDs": []string{name}})
	return response.(*kmsg.ShareGroupDescribeResponse).Groups[0]
}

func shareMembers() {
	describeShare("no group")
	(&shareMember{id: "nobody", epoch: 1}).heartbeat("no group", nil)
	(&shareMember{id: "nobody"}).leave("leaves no group")
	for label, fields := range map[string]F{
		"no name":            {"GroupID": ""},
		"no id":              {"MemberID": ""},
		"empty rack":         {"RackID": ""},
		"no subscription":    {"SubscribedTopicNames": nil},
		"empty subscription": {"SubscribedTopicNames": []string{}},
		"epoch -2":           {"MemberEpoch": pausing},
	} {
		joinShare(label, "a", fields)
	}
	describeShare("+after invalid heartbeats")
	a := joinShare("no topic", "a", F{"RackID": "r"})
	describeShare("no topic")
	first := a.epoch
	create(name)
	a.awaitAssignment()
	a.heartbeat("nothing new", nil)
	a.heartbeat("all fields", F{"SubscribedTopicNames": []string{name}})
	a.heartbeat("later epoch", F{"MemberEpoch": a.epoch + 1})
	a.heartbeat("unknown member", F{"MemberID": "nobody"})
	(&shareMember{id: "nobody"}).leave("unknown member leaves")
	describeShare("+after refusals")
	ask("operations", kmsg.ShareGroupDescribe, F{"GroupIDs": []string{name}, "IncludeAuthorizedOperations": true})
	ask("no name", kmsg.ShareGroupDescribe, F{"GroupIDs": []string{""}})
	previous := a.epoch
	a.heartbeat("other subscription", F{"SubscribedTopicNames": []string{"missing"}})
	a.heartbeat("previous epoch", F{"MemberEpoch": previous})
	a.heartbeat("old epoch", F{"MemberEpoch": first})
	a = joinShare("joins again", "a", nil)
	b := joinShare("second", "b", nil)
	b.leave("leaves")
	b.heartbeat("after leaving", nil)
	configureGroup("share.heartbeat.interval.ms", "200")
	a.heartbeat("", nil)
	configureGroup("share.session.timeout.ms", "1000")
	a.heartbeat("own interval", nil)
	until(func() bool { return len(describeShare("").Members) == 0 })
	a.heartbeat("session timed out", nil)
	describeShare("empty")
}

// A share session for partition 0 of the topic of the story, with a connection of its own.
type shareSession struct {
	member     string
	topicID    [16]byte
	epoch      int32
	connection net.Conn
}

func newShareSession(member string, topicID [16]byte) *shareSession {
	return &shareSession{member, topicID, opening, dial(os.Args[2])}
}

// Uses up the next epoch, unless the fields have one.
func (s *shareSession) ask(label string, which kmsg.Key, fields F) {
	shared = s.connection
	ask(label, which, merged(F{"GroupID": name, "MemberID": s.member, "ShareSessionEpoch": s.epoch}, fields))
	shared = nil
	if fields["ShareSessionEpoch"] == nil {
		s.epoch++
	}
}

// Waits for records.
func (s *shareSession) fetch(label string, more F) {
	limits := F{"MaxWaitMillis": 10000, "MinBytes": 1, "MaxRecords": 100, "BatchSize": 100}
	s.ask(label, kmsg.ShareFetch, merged(merged(limits, s.with()), more))
}

func (s *shareSession) fetchNothing(label string, more F) {
	s.fetch(label, merged(F{"MaxWaitMillis": 200}, more))
}

// Both requests carry acknowledgements. This sends that of the story, and fetches no records.
func (s *shareSession) send(label string, fields F) {
	if key == kmsg.ShareFetch {
		s.ask(label, key, merged(F{"MaxBytes": 0}, fields))
	} else {
		s.ask(label, kmsg.ShareAcknowledge, fields)
	}
}

func (s *shareSession) close(label string, batches ...F) {
	s.send(label, merged(s.with(batches...), F{"ShareSessionEpoch": closing}))
	s.connection.Close()
}

func (s *shareSession) with(batches ...F) F {
	return acknowledging(s.topicID, 0, batches...)
}

func acknowledging(topicID [16]byte, partition int, batches ...F) F {
	partitions := []F{{"Partition": partition, "AcknowledgementBatches": batches}}
	return F{"Topics": []F{{"TopicID": topicID, "Partitions": partitions}}}
}

// As in the protocol, `last` is included.
func span(first, last int, types ...int) F {
	return F{"FirstOffset": first, "LastOffset": last, "AcknowledgeTypes": types}
}

// The group of the story gets no members, and five records to deliver.
func filledShare() [16]byte {
	id, _ := filled()
	configureGroup("share.auto.offset.reset", "earliest")
	joinShare("", "a", nil).awaitAssignment().leave("")
	return id
}

func deliveries() {
	tell(shareSessions, acknowledgements, malformedAcknowledgements)
	if version >= 2 {
		tell(renewals)
	}
	if key == kmsg.ShareFetch {
		tell(fetchLimits, redeliveries, sharedTransactions)
	}
}

func shareSessions() {
	id := filledShare()
	s := newShareSession("a", id)
	epoch := func(epoch int32) F { return F{"ShareSessionEpoch": epoch} }
	s.send("no session", epoch(1))
	s.send("closes no session", epoch(closing))
	s.send("opens with acknowledgements", merged(s.with(span(0, 0, accept)), epoch(opening)))
	s.fetch("opens", nil)
	s.send("no partitions", nil)
	s.send("old epoch", merged(s.with(span(0, 4, accept)), epoch(s.epoch-1)))
	s.send("later epoch", merged(s.with(span(0, 4, accept)), epoch(s.epoch+1)))
	s.send("epoch -2", epoch(-2))
	for label, fields := range map[string]F{
		"null group": {"GroupID": nil}, "empty group": {"GroupID": ""}, "other group": {"GroupID": "missing"},
		"null member": {"MemberID": nil}, "empty member": {"MemberID": ""}, "other member": {"MemberID": "nobody"},
		"long member": {"MemberID": fmt.Sprintf("%037d", 0)},
	} {
		s.send(label, merged(fields, epoch(s.epoch)))
	}
	s.send("after refusals", s.with(span(0, 0, accept)))
	s.epoch = opening
	s.fetchNothing("opens again", nil)
	s.close("closes", span(1, 1, accept))
	// Kafka can miss the released jobs in a fetch that comes at once.
	time.Sleep(time.Second)
	s = newShareSession("b", id)
	s.fetch("+after a session was closed", nil)
	s.connection.Close()
	s = newShareSession("c", id)
	s.fetch("+after a connection was closed", nil)
	s.send("session of a closed connection", F{"MemberID": "b", "ShareSessionEpoch": 1})
	put("", name, 0, -1, batch(-1, -1, -1, 60))
	s.fetch("partition of the session", F{"Topics": nil})
	put("", name, 0, -1, batch(-1, -1, -1, 70))
	s.fetchNothing("forgotten", F{"Topics": nil, "ForgottenTopicsData": []F{{"TopicID": id, "Partitions": []int{0}}}})
	s.fetch("added again", nil)
	s.close("")
	for label, fields := range map[string]F{
		"no topic": acknowledging([16]byte{7}, 0), "no partition": acknowledging(id, 2), "empty": acknowledging(id, 1),
		"no group": {"GroupID": "missing", "MaxWaitMillis": 1000},
	} {
		s = newShareSession(label, id)
		s.fetchNothing("opens, "+label, fields)
		s.connection.Close()
	}
}

func acknowledgements() {
	id := filledShare()
	a, b := newShareSession("a", id), newShareSession("b", id)
	a.fetch("", nil)
	b.fetchNothing("all are held", nil)
	b.send("held by another", b.with(span(0, 0, accept)))
	a.send("accept", a.with(span(1, 1, accept)))
	a.send("accept again", a.with(span(1, 1, accept)))
	a.send("release after accept", a.with(span(1, 1, release)))
	a.send("one of three is not held", a.with(span(0, 2, accept)))
	a.send("second batch is not held", a.with(span(0, 0, accept), span(1, 1, accept)))
	a.send("behind the end", a.with(span(7, 8, accept)))
	a.send("across the end", a.with(span(4, 5, accept)))
	a.send("a type for each", a.with(span(2, 4, reject, release, gap)))
	a.send("accept after release", a.with(span(3, 3, accept)))
	b.fetch("+released", nil)
	a.send("accept the first", a.with(span(0, 0, accept)))
	a.send("before the start", a.with(span(0, 0, accept)))
	put("", name, 0, -1, batch(-1, -1, -1, 60))
	b.fetch("accepts and fetches", b.with(span(3, 3, accept)))
	put("", name, 0, -1, batch(-1, -1, -1, 70))
	a.fetch("is refused and fetches", a.with(span(5, 5, accept)))
	a.close("")
	b.close("")
}

func malformedAcknowledgements() {
	id := filledShare()
	s := newShareSession("a", id)
	s.fetch("", nil)
	s.send("backwards", s.with(span(2, 1, accept)))
	s.send("descending", s.with(span(2, 3, accept), span(0, 1, accept)))
	s.send("overlapping", s.with(span(0, 2, accept), span(1, 3, accept)))
	s.send("one offset twice", s.with(span(0, 1, accept), span(1, 2, accept)))
	s.send("no type", s.with(span(0, 1)))
	s.send("too few types", s.with(span(0, 2, accept, accept)))
	s.send("too many types", s.with(span(0, 0, accept, accept)))
	s.send("type 5", s.with(span(0, 0, 5)))
	s.send("type -1", s.with(span(0, 0, -1)))
	s.send("renew without its flag", s.with(span(0, 0, renew)))
	s.send("negative offset", s.with(span(-5, -5, accept)))
	s.send("up to the largest offset", s.with(span(0, 1<<63-1, accept)))
	s.send("no batches", s.with())
	s.send("after malformed ones", s.with(span(0, 4, accept)))
	s.close("")
	for label, fields := range map[string]F{
		"no topic":      acknowledging([16]byte{7}, 0, span(0, 0, accept)),
		"no partition":  acknowledging(id, 2, span(0, 0, accept)),
		"never fetched": acknowledging(id, 1, span(0, 0, accept)),
	} {
		s = newShareSession(label, id)
		s.fetch("", F{"MaxWaitMillis": 0})
		s.send(label, fields)
		s.close("")
	}
}

func renewals() {
	s := newShareSession("a", filledShare())
	renewing := func(batches ...F) F { return merged(s.with(batches...), F{"IsRenewAck": true}) }
	s.fetch("", nil)
	s.send("renew", renewing(span(0, 4, renew)))
	s.send("renew and accept", renewing(span(0, 1, renew, accept)))
	s.send("renew after accept", renewing(span(1, 1, renew)))
	s.send("flag without renew", renewing(span(2, 2, accept)))
	configureGroup("share.renew.acknowledge.enable", "false")
	s.send("renew is off", renewing(span(0, 0, renew)))
	s.fetchNothing("renews and fetches", renewing(span(0, 0, renew)))
	s.close("")
}

func fetchLimits() {
	const batchOptimized, recordLimit = 0, 1
	s := newShareSession("a", filledShare())
	s.fetch("as many as a batch has", F{"MaxRecords": 3})
	s.fetch("", nil)
	try := func(label string, fields F) {
		put("", name, 0, -1, batch(-1, -1, -1, 60, 70))
		s.fetch(label, fields)
		s.fetchNothing("", nil)
	}
	try("fewer than a batch has", F{"MaxRecords": 1, "ShareAcquireMode": batchOptimized})
	try("one byte", F{"MaxBytes": 1})
	try("too few bytes", F{"MinBytes": 10000, "MaxWaitMillis": 200})
	if version >= 2 {
		try("strict limit", F{"MaxRecords": 1, "ShareAcquireMode": recordLimit})
	}
	s.close("")
}

func redeliveries() {
	configureGroup("share.delivery.count.limit", "2")
	configureGroup("share.record.lock.duration.ms", "2000")
	id := filledShare()
	a, b := newShareSession("a", id), newShareSession("b", id)
	a.fetch("own lock duration", nil)
	b.fetch("lock expired", nil)
	a.send("accepts too late", a.with(span(0, 4, accept)))
	// Kafka has delivered all five records. Plimsoll delivers each alone, because this is the last time.
	for offset := range 4 {
		b.send("", b.with(span(offset, offset, release)))
		b.fetchNothing("", nil)
	}
	b.send("last release", b.with(span(4, 4, release)))
	b.fetchNothing("delivered too often", nil)
	a.close("")
	b.close("")
}

// The group starts at the end, which is the default.
func sharedTransactions() {
	id, _ := create(name, oneSegment)
	put("", name, 0, -1, batch(-1, -1, -1, 10))
	configureGroup("share.isolation.level", "read_committed")
	joinShare("", "a", nil).awaitAssignment()
	s := newShareSession("a", id)
	// Kafka looks for the end only now, which takes a while.
	s.fetch("starts at the end", F{"MaxWaitMillis": 1000})
	p := producer{name, -1, -1}.initialize("", timeoutMillis)
	p.add("", name, 0)
	p.put("", 0, 0)
	s.fetchNothing("open transaction", nil)
	p.end("", false)
	p.add("", name, 0)
	p.put("", 0, 2)
	p.end("", true)
	s.fetch("aborted and committed", nil)
	s.close("")
}

func shareStart(label string) {
	describeShareOffsets(label, F{"Topics": []F{{"Topic": name, "Partitions": []int{0}}}})
}

func describeShareOffsets(label string, more F) {
	ask(label, kmsg.DescribeShareGroupOffsets, F{"Groups": []F{merged(F{"GroupID": name}, more)}})
}

func resetShare(label, group, topic string, partition, offset int) {
	request := in(topic, F{"Partition": partition, "StartOffset": offset})
	ask(label, kmsg.AlterShareGroupOffsets, merged(request, F{"GroupID": group}))
}

func deleteShareOffsets(label, group, topic string) {
	ask(label, kmsg.DeleteShareGroupOffsets, F{"GroupID": group, "Topics": []F{{"Topic": topic}}})
}

func shareOffsets() {
	id, _ := filled()
	shareStart("no group")
	describeShareOffsets("no group, all", nil)
	describeShareOffsets("no name", F{"GroupID": ""})
	deleteShareOffsets("no group", name, name)
	deleteShareOffsets("no name", "", name)
	resetShare("no name", "", name, 0, 0)
	resetShare("creates the group", name, name, 0, 1)
	resetShare("second partition", name, name, 1, 0)
	describeShare("+created by a reset")
	describeShareOffsets("+all", nil)
	resetShare("no topic", name, "missing", 0, 0)
	resetShare("no partition", name, name, 2, 0)
	deleteShareOffsets("no topic", name, "missing")
	deleteShareOffsets("unused topic", name, "first")
	for label, topic := range map[string]F{
		"no topic":     {"Topic": "missing", "Partitions": []int{0}},
		"unused topic": {"Topic": "first", "Partitions": []int{0}},
	} {
		describeShareOffsets(label, F{"Topics": []F{topic}})
	}
	describeShareOffsets("nothing", F{"Topics": []F{}})
	ask("nothing", kmsg.AlterShareGroupOffsets, F{"GroupID": name})
	ask("nothing", kmsg.DeleteShareGroupOffsets, F{"GroupID": name})

	a, s := joinShare("", "a", nil).awaitAssignment(), newShareSession("a", id)
	s.fetch("+from the reset", nil)
	shareStart("held")
	s.send("", s.with(span(1, 1, accept)))
	s.send("", s.with(span(3, 3, accept)))
	resetShare("with members", name, name, 0, 0)
	deleteShareOffsets("with members", name, name)
	shareStart("+some are accepted")
	s.close("", span(2, 2, accept), span(4, 4, accept))
	a.leave("")
	shareStart("all are accepted")
	resetShare("back", name, name, 0, 3)
	shareStart("+moved back")
	resetShare("behind the end", name, name, 0, 9)
	shareStart("behind the end")
	deleteShareOffsets("plain", name, name)
	deleteShareOffsets("again", name, name)
	describeShareOffsets("+deleted", nil)
	resetShare("after a deletion", name, name, 0, 0)
	ask("+with offsets", kmsg.DeleteGroups, F{"Groups": []string{name}})
	shareStart("+group deleted")
}

func acknowledgedPartitions(request *kmsg.ShareFetchRequest) []int32 {
	found := []int32{}
	for _, topic := range request.Topics {
		for _, partition := range topic.Partitions {
			if len(partition.AcknowledgementBatches) > 0 {
				found = append(found, partition.Partition)
			}
		}
	}
	return found
}

// What a client hands to its application, by offset. Each broker may choose the limits of batches and of ranges.
func acquired(response *kmsg.ShareFetchResponse) (found []F) {
	for _, topic := range response.Topics {
		for _, partition := range topic.Partitions {
			for _, record := range records(kmsg.FetchResponseTopicPartition{RecordBatches: partition.Records}) {
				offset, isMarker := record["Offset"].(int64), record["Kind"].(int16)&control != 0
				delete(record, "Kind")
				for _, held := range partition.AcquiredRecords {
					if held.FirstOffset <= offset && offset <= held.LastOffset && !isMarker {
						found = append(found, merged(record, F{"DeliveryCount": held.DeliveryCount}))
					}
				}
			}
		}
	}
	return found
}
