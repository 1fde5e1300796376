// Sends each request in each version that Plimsoll offers, and prints the answers: one JSON object a line. tests/peers/kafka compares
// those of two brokers. The arguments are the address of Plimsoll, and that of the broker to ask.
package main

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"io"
	"log"
	"net"
	"os"
	"reflect"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// The fields of a request that don't have their defaults.
type F = map[string]any

// What is being tried. A story sends this request in this version, and all others in their newest.
var (
	key     kmsg.Key
	version int16
	newest  = map[kmsg.Key]int16{}
	// For the topic and the group of the story.
	name string
	told int
	// If it is set, all requests use this connection.
	shared net.Conn
)

var stories = map[kmsg.Key]func(){
	kmsg.Produce: produce, kmsg.InitProducerID: produce, kmsg.Fetch: fetch, kmsg.ListOffsets: offsets, kmsg.OffsetForLeaderEpoch: epochs,
	kmsg.Metadata: metadata, kmsg.FindCoordinator: cluster, kmsg.DescribeCluster: endpoints, kmsg.ApiVersions: cluster,
	kmsg.DescribeACLs: cluster, kmsg.SASLHandshake: cluster, kmsg.SASLAuthenticate: cluster, kmsg.DescribeLogDirs: cluster,
	kmsg.JoinGroup: members, kmsg.SyncGroup: members, kmsg.Heartbeat: members, kmsg.LeaveGroup: members, kmsg.DescribeGroups: members,
	kmsg.ListGroups: members, kmsg.OffsetCommit: commits, kmsg.OffsetFetch: commits, kmsg.OffsetDelete: commits, kmsg.DeleteGroups: commits,
	kmsg.CreateTopics: topics, kmsg.CreatePartitions: topics, kmsg.DeleteTopics: topics, kmsg.DeleteRecords: purge,
	kmsg.DescribeConfigs: configs, kmsg.AlterConfigs: configs, kmsg.IncrementalAlterConfigs: configs,
	kmsg.AddPartitionsToTxn: transactions, kmsg.AddOffsetsToTxn: transactions, kmsg.TxnOffsetCommit: transactions,
	kmsg.DescribeProducers: transactions, kmsg.DescribeTransactions: transactions, kmsg.ListTransactions: transactions,
	kmsg.EndTxn: transactions, kmsg.WriteTxnMarkers: markers,
	kmsg.ConsumerGroupHeartbeat: consumers, kmsg.ConsumerGroupDescribe: consumers,
	kmsg.ShareGroupHeartbeat: shareMembers, kmsg.ShareGroupDescribe: shareMembers,
	kmsg.ShareFetch: deliveries, kmsg.ShareAcknowledge: deliveries, kmsg.DescribeShareGroupOffsets: shareOffsets,
	kmsg.AlterShareGroupOffsets: shareOffsets, kmsg.DeleteShareGroupOffsets: shareOffsets,
	kmsg.ListConfigResources: configResources, kmsg.CreateACLs: cluster, kmsg.DeleteACLs: cluster,
	kmsg.DescribeUserSCRAMCredentials: cluster, kmsg.AlterUserSCRAMCredentials: cluster, kmsg.ElectLeaders: cluster,
	kmsg.AlterPartitionAssignments: cluster, kmsg.ListPartitionReassignments: cluster, kmsg.DescribeQuorum: cluster,
	kmsg.DescribeClientQuotas: cluster, kmsg.AlterClientQuotas: cluster,
}

var secondStories = map[kmsg.Key]func(){
	kmsg.OffsetCommit: consumerCommits, kmsg.OffsetFetch: consumerCommits, kmsg.TxnOffsetCommit: consumerCommits,
	kmsg.DescribeConfigs: groupConfigs, kmsg.AlterConfigs: groupConfigs, kmsg.IncrementalAlterConfigs: groupConfigs,
}

// These requests have another story, and also take part in that of transactions: in this version and in their newest.
var alsoInTransactions = map[kmsg.Key]int16{
	kmsg.Produce: 3, kmsg.Fetch: 4, kmsg.ListOffsets: 2, kmsg.OffsetFetch: 7,
	kmsg.FindCoordinator: 1, kmsg.InitProducerID: 0,
}

func main() {
	offered := exchange(os.Args[1], kmsg.NewPtrApiVersionsRequest()).(*kmsg.ApiVersionsResponse).ApiKeys
	for _, api := range offered {
		newest[kmsg.Key(api.ApiKey)] = api.MaxVersion
	}
	key = -1
	// Kafka makes its topic for commits when somebody first looks for a coordinator.
	create("first")
	ask("", kmsg.FindCoordinator, F{"CoordinatorKeys": []string{"first"}})
	until(func() bool { return commit("", "first", "", -1, "first", 0, 0, "") == 0 })
	until(func() bool {
		ask("", kmsg.FindCoordinator, F{"CoordinatorType": 1, "CoordinatorKeys": []string{"first"}})
		return producer{"first", -1, -1}.initialize("", timeoutMillis).id >= 0
	})
	for _, api := range offered {
		key = kmsg.Key(api.ApiKey)
		if stories[key] == nil {
			log.Fatalf("%s is offered, but has no story", key.Name())
		}
		for version = api.MinVersion; version <= api.MaxVersion; version++ {
			name = fmt.Sprintf("t%d-%d", key, version)
			stories[key]()
			if secondStories[key] != nil {
				tell(secondStories[key])
			}
			if meetings[key] != nil {
				tell(everyGroupType)
			}
			first, ok := alsoInTransactions[key]
			if ok && (version == first || version == api.MaxVersion || key == kmsg.InitProducerID) {
				name += "x"
				transactions()
			}
		}
	}
	// These use only the newest versions.
	key, version = kmsg.EndTxn, newest[kmsg.EndTxn]
	edgeCases := []func(){sequences, searches, pendingOffsets, memberOffsets, recoveries, timeout, removals}
	for number, story := range edgeCases {
		name = fmt.Sprint("x", number)
		story()
	}
}

// Runs each story under a name of its own.
func tell(all ...func()) {
	outer := name
	for _, story := range all {
		told++
		name = fmt.Sprint(outer, "-", told)
		story()
	}
	name = outer
}

func produce() {
	create(name)
	put("first", name, 0, -1, batch(-1, -1, -1, 10, 20, 30))
	put("acks 1", name, 0, 1, batch(-1, -1, -1, 40))
	put("acks 2", name, 0, 2, batch(-1, -1, -1, 40))
	put("no topic", "missing", 0, -1, batch(-1, -1, -1, 40))
	put("no partition", name, 2, -1, batch(-1, -1, -1, 40))
	damaged := batch(-1, -1, -1, 40)
	damaged[len(damaged)-2] ^= 1
	put("wrong checksum", name, 0, -1, damaged)
	put("two batches", name, 0, -1, append(batch(-1, -1, -1, 40), batch(-1, -1, -1, 50)...))
	put("no batch", name, 0, -1, []byte{})
	var id int64
	until(func() bool {
		id = ask("", kmsg.InitProducerID, F{}).(*kmsg.InitProducerIDResponse).ProducerID
		return id >= 0
	})
	ask("new", kmsg.InitProducerID, F{})
	ask("again", kmsg.InitProducerID, F{"ProducerID": id, "ProducerEpoch": 0})
	put("sequence 0", name, 1, -1, batch(id, 0, 0, 10, 20))
	put("sequence 2", name, 1, -1, batch(id, 0, 2, 30))
	put("repeat", name, 1, -1, batch(id, 0, 0, 10, 20))
	put("gap", name, 1, -1, batch(id, 0, 4, 40))
	put("inside a batch", name, 1, -1, batch(id, 0, 1, 40))
	put("new epoch not from 0", name, 1, -1, batch(id, 1, 3, 40))
	put("new epoch", name, 1, -1, batch(id, 1, 0, 40))
	put("old epoch", name, 1, -1, batch(id, 0, 3, 40))
	put("unknown producer not from 0", name, 1, -1, batch(id+1000000, 0, 5, 40))
	// Each topic takes Kafka a while. Version 8 has added the errors of single records.
	if key == kmsg.Produce && version >= 7 {
		timestamps()
	}
}

func timestamps() {
	const hour = 3600_000
	now, stamped, bounded := time.Now().UnixMilli(), name+"s", name+"b"
	before, after := F{"Name": "message.timestamp.before.max.ms", "Value": "3600000"}, F{"Name": "message.timestamp.after.max.ms", "Value": "3600000"}
	id, _ := create(stamped, F{"Name": "message.timestamp.type", "Value": "LogAppendTime"}, before)
	put("append time", stamped, 0, -1, batch(-1, -1, -1, 10, 20))
	ask("+append time", kmsg.Fetch, F{"Topics": []F{{"TopicID": id, "Partitions": []F{{"PartitionMaxBytes": 1000}}}}})
	ask("+append time", kmsg.ListOffsets, in(stamped, F{"Timestamp": 15}))
	create(bounded, before, after)
	put("within the bounds", bounded, 0, -1, batch(-1, -1, -1, now-hour/2, now+hour/2))
	put("too old", bounded, 0, -1, batch(-1, -1, -1, now, now-2*hour))
	put("too new", bounded, 0, -1, batch(-1, -1, -1, now, now+2*hour))
	put("no time", bounded, 0, -1, batch(-1, -1, -1, -1))
	ask("+end after refusals", kmsg.ListOffsets, in(bounded, F{"Timestamp": -1}))
}

func fetch() {
	id, epoch := filled()
	get := func(label, topic string, id [16]byte, partition F) {
		partition["PartitionMaxBytes"] = 1 << 20
		ask(label, kmsg.Fetch, F{"MaxBytes": 1 << 20, "Topics": []F{{"Topic": topic, "TopicID": id, "Partitions": []F{partition}}}})
	}
	for _, offset := range []int{-1, 0, 3, 5, 6} {
		get(fmt.Sprint("from ", offset), name, id, F{"FetchOffset": offset})
	}
	get("empty", name, id, F{"Partition": 1})
	get("no partition", name, id, F{"Partition": 2})
	get("no topic", "missing", [16]byte{7}, F{})
	get("this epoch", name, id, F{"CurrentLeaderEpoch": epoch})
	get("later epoch", name, id, F{"CurrentLeaderEpoch": epoch + 1})
	ask("unknown session", kmsg.Fetch, F{"SessionID": 77, "SessionEpoch": 3})
	wait := func(label string, minBytes, waitMillis, partition int) {
		topics := []F{{"Topic": name, "TopicID": id, "Partitions": []F{{"Partition": partition, "PartitionMaxBytes": 1 << 20}}}}
		ask(label, kmsg.Fetch, F{"MinBytes": minBytes, "MaxWaitMillis": waitMillis, "Topics": topics})
	}
	wait("enough bytes", 80, 20000, 0)
	wait("too few bytes", 10000, 200, 0)
	wait("too few bytes, and an error", 10000, 20000, 2)
	twice := []F{{"PartitionMaxBytes": 1000}, {"FetchOffset": 3, "PartitionMaxBytes": 1000}}
	ask("named twice", kmsg.Fetch, F{"Topics": []F{{"Topic": name, "TopicID": id, "Partitions": twice}}})
	if version >= 7 {
		sessions(id)
	}
}

func sessions(id [16]byte) {
	connection := dial(os.Args[2])
	shared = connection
	defer func() {
		connection.Close()
		shared = nil
	}()
	var session, epoch int32
	send := func(label string, epoch int32, request F) int32 {
		request["SessionID"], request["SessionEpoch"] = session, epoch
		return ask("session, "+label, kmsg.Fetch, request).(*kmsg.FetchResponse).SessionID
	}
	next := func(label string, request F) {
		epoch++
		send(label, epoch, request)
	}
	open := func(label string, request F) {
		session, epoch = send(label, 0, request), 0
	}
	from := func(partition, offset int) F {
		partitions := []F{{"Partition": partition, "FetchOffset": offset, "PartitionMaxBytes": 1 << 20}}
		return F{"Topics": []F{{"Topic": name, "TopicID": id, "Partitions": partitions}}}
	}
	forget := func(partitions ...int) F {
		return F{"ForgottenTopics": []F{{"Topic": name, "TopicID": id, "Partitions": partitions}}}
	}
	open("opened", from(0, 3))
	next("not moved", F{})
	next("at the end", from(0, 5))
	next("added", from(1, 0))
	send("old epoch", epoch, F{})
	send("later epoch", epoch+2, F{})
	if version == 12 {
		version++
		send("opened with names", epoch+1, F{})
		version--
	}
	put("", name, 0, -1, batch(-1, -1, -1, 60))
	put("", name, 1, -1, batch(-1, -1, -1, 70))
	for turn := 0; turn < 3; turn++ {
		next(fmt.Sprint("turn ", turn), F{"MaxBytes": 1})
	}
	next("forgotten", forget(1, 7))
	next("out of range", from(0, 9))
	next("still out of range", F{})
	next("in range again", from(0, 6))
	ask("", kmsg.DeleteRecords, in(name, F{"Offset": 3}))
	next("new start", F{"MinBytes": 1, "MaxWaitMillis": 200})
	next("no partition", from(2, 0))
	next("emptied", forget(0, 2))
	next("after it was emptied", F{})
	open("opened again", from(0, 6))
	send("closed", -1, from(1, 1))
	next("after it was closed", F{})
	open("opened once more", from(0, 6))
	shared = nil
	next("on another connection", F{})
}

func offsets() {
	_, epoch := filled()
	for _, time := range []int{-3, -2, -1, 0, 20, 25, 35, 50, 51} {
		if time != -3 || version >= 7 {
			ask(fmt.Sprint("time ", time), kmsg.ListOffsets, in(name, F{"Timestamp": time}))
			ask(fmt.Sprint("empty, time ", time), kmsg.ListOffsets, in(name, F{"Partition": 1, "Timestamp": time}))
		}
	}
	ask("no partition", kmsg.ListOffsets, in(name, F{"Partition": 2}))
	ask("no topic", kmsg.ListOffsets, in("missing", F{}))
	ask("later epoch", kmsg.ListOffsets, in(name, F{"Timestamp": -1, "CurrentLeaderEpoch": epoch + 1}))
}

func epochs() {
	_, epoch := filled()
	ask("this epoch", key, in(name, F{"LeaderEpoch": epoch}))
	ask("end of a later epoch", key, in(name, F{"LeaderEpoch": epoch + 1}))
	ask("later epoch", key, in(name, F{"LeaderEpoch": epoch, "CurrentLeaderEpoch": epoch + 1}))
	ask("no topic", key, in("missing", F{}))
}

func purge() {
	id, _ := filled()
	for _, offset := range []int{2, 1, 6, -2, -1} {
		ask(fmt.Sprint("before ", offset), key, in(name, F{"Offset": offset}))
		ask(fmt.Sprint("+start after ", offset), kmsg.ListOffsets, in(name, F{"Timestamp": -2}))
	}
	ask("+removed", kmsg.Fetch, F{"Topics": []F{{"TopicID": id, "Partitions": []F{{"PartitionMaxBytes": 100}}}}})
	ask("no partition", key, in(name, F{"Partition": 2}))
	ask("no topic", key, in("missing", F{}))
}

func metadata() {
	id, _ := create(name)
	ask("by name", key, F{"Topics": []F{{"Topic": name}}})
	ask("illegal name", key, F{"Topics": []F{{"Topic": "a b"}}, "AllowAutoTopicCreation": true})
	if version >= 4 {
		ask("no topic", key, F{"Topics": []F{{"Topic": "missing"}}})
		ask("none", key, F{"Topics": []F{}})
	}
	if version >= 8 {
		for label, topic := range map[string]string{"operations": name, "operations, no topic": "missing"} {
			ask(label, key, F{"Topics": []F{{"Topic": topic}}, "IncludeClusterAuthorizedOperations": true, "IncludeTopicAuthorizedOperations": true})
		}
	}
	if version >= 12 {
		ask("by id", key, F{"Topics": []F{{"TopicID": id}}})
		ask("unknown id", key, F{"Topics": []F{{"TopicID": [16]byte{7}}}})
	}
}

func cluster() {
	create(name)
	acl := F{"ResourceType": "TOPIC", "ResourceName": name, "ResourcePatternType": "LITERAL", "Principal": "User:u",
		"Host": "*", "Operation": "READ", "PermissionType": "ALLOW"}
	quota := F{"Entity": []F{{"Type": "client-id", "Name": "c"}}, "Ops": []F{{"Key": "producer_byte_rate", "Value": 1}}}
	ask("plain", key, map[kmsg.Key]F{
		kmsg.FindCoordinator: {"CoordinatorKey": name, "CoordinatorKeys": []string{name, "other"}},
		kmsg.ApiVersions:     {"ClientSoftwareName": "answers", "ClientSoftwareVersion": "1"},
		kmsg.DescribeACLs:    {"ResourceType": "ANY", "ResourcePatternType": "ANY", "Operation": "ANY", "PermissionType": "ANY"},
		kmsg.SASLHandshake:   {"Mechanism": "PLAIN"},
		kmsg.DescribeLogDirs: {"Topics": []F{{"Topic": name, "Partitions": []int{1}}}},

		kmsg.CreateACLs:                {"Creations": []F{acl}},
		kmsg.DeleteACLs:                {"Filters": []F{acl}},
		kmsg.AlterUserSCRAMCredentials: {"Deletions": []F{{"Name": "u", "Mechanism": 1}}},
		kmsg.ElectLeaders:              {"Topics": []F{{"Topic": name, "Partitions": []int{1, 2}}}},
		kmsg.AlterPartitionAssignments: in(name, F{"Replicas": []int{1}}),
		kmsg.DescribeQuorum:            in("__cluster_metadata", F{}),
		kmsg.AlterClientQuotas:         {"Entries": []F{quota}, "ValidateOnly": true},
	}[key])
}

func endpoints() {
	ask("plain", key, F{})
	ask("operations", key, F{"IncludeClusterAuthorizedOperations": true, "IncludeFencedBrokers": true})
	ask("controllers", key, F{"EndpointType": 2})
	ask("unknown type", key, F{"EndpointType": 3})
}

func members() {
	join := func(label, member string, more F) *kmsg.JoinGroupResponse {
		request := F{"Group": name, "MemberID": member, "SessionTimeoutMillis": 60000, "RebalanceTimeoutMillis": 60000,
			"ProtocolType": "test", "Protocols": []F{{"Name": "p", "Metadata": []byte("wish")}}}
		for field, value := range more {
			request[field] = value
		}
		return ask(label, kmsg.JoinGroup, request).(*kmsg.JoinGroupResponse)
	}
	look := func(label string) {
		ask(label, kmsg.DescribeGroups, F{"Groups": []string{name}})
		ask(label+", operations", kmsg.DescribeGroups, F{"Groups": []string{name}, "IncludeAuthorizedOperations": true})
		ask(label, kmsg.ListGroups, F{})
		ask(label+", only stable", kmsg.ListGroups, F{"StatesFilter": []string{"Stable"}})
	}
	try := func(label, group, member string, generation int32) {
		who := F{"Group": group, "MemberID": member, "Generation": generation}
		ask(label, kmsg.Heartbeat, who)
		who["GroupAssignment"] = []F{{"MemberID": member, "MemberAssignment": []byte("share")}}
		who["ProtocolType"], who["Protocol"] = "test", "p"
		ask(label, kmsg.SyncGroup, who)
	}
	leave := func(label, group, member string) {
		ask(label, kmsg.LeaveGroup, F{"Group": group, "MemberID": member, "Members": []F{{"MemberID": member}}})
	}
	look("no group")
	try("no group", name, "nobody", 1)
	leave("no group", name, "nobody")
	join("no name", "", F{"Group": ""})
	join("short session", "", F{"SessionTimeoutMillis": 1})
	joined := join("first", "", nil)
	if joined.ErrorCode != 0 {
		joined = join("with its id", joined.MemberID, nil)
	}
	look("completing")
	try("completing", name, joined.MemberID, joined.Generation)
	look("stable")
	try("stable", name, joined.MemberID, joined.Generation)
	try("other generation", name, joined.MemberID, joined.Generation+1)
	try("unknown member", name, "nobody", joined.Generation)
	join("unknown member", "nobody", nil)
	join("other type", "", F{"ProtocolType": "other"})
	join("other protocol", "", F{"Protocols": []F{{"Name": "other"}}})
	joined = join("again", joined.MemberID, F{"Protocols": []F{{"Name": "p", "Metadata": []byte("new wish")}}})
	leave("unknown member", name, "nobody")
	leave("member", name, joined.MemberID)
	look("empty")
	try("after leaving", name, joined.MemberID, joined.Generation)
	if key == kmsg.JoinGroup && version >= 5 {
		static := F{"Group": name + "s", "InstanceID": "i"}
		old := join("static", "", static)
		try("", name+"s", old.MemberID, old.Generation)
		join("static again", "", static)
		join("fenced", old.MemberID, static)
	}
}

func commits() {
	create(name)
	look := func(label string) {
		topics := []F{{"Topic": name, "Partitions": []int{0, 1}}}
		ask(label, kmsg.OffsetFetch, F{"Group": name, "Topics": topics, "Groups": []F{{"Group": name, "Topics": topics}}})
		if key != kmsg.OffsetFetch || version >= 2 {
			ask(label+", all", kmsg.OffsetFetch, F{"Group": name, "Groups": []F{{"Group": name}}})
		}
	}
	forget := func(label string) {
		request := in(name, F{})
		request["Group"] = name
		ask(label, kmsg.OffsetDelete, request)
	}
	look("no group")
	forget("no group")
	ask("no group", kmsg.DeleteGroups, F{"Groups": []string{name}})
	commit("member of no group", name, "nobody", 1, name, 0, 1, "")
	commit("plain", name, "", -1, name, 0, 7, "note")
	commit("no topic", name, "", -1, "missing", 0, 1, "")
	commit("no partition", name, "", -1, name, 2, 1, "")
	commit("long metadata", name, "", -1, name, 0, 1, fmt.Sprintf("%4097s", ""))
	commit("unknown member", name, "nobody", 1, name, 0, 1, "")
	look("+committed")
	commit("back", name, "", -1, name, 0, 3, "")
	look("+moved back")
	commit("", name, "", -1, name, 1, 4, "")
	forget("plain")
	look("+one deleted")
	ask("plain", kmsg.DeleteGroups, F{"Groups": []string{name}})
	look("+all deleted")
	request := F{"Group": name, "SessionTimeoutMillis": 60000, "RebalanceTimeoutMillis": 60000, "InstanceID": "i",
		"ProtocolType": "test", "Protocols": []F{{"Name": "p"}}}
	joined := ask("", kmsg.JoinGroup, request).(*kmsg.JoinGroupResponse)
	commit("completing", name, joined.MemberID, joined.Generation, name, 0, 1, "")
	ask("", kmsg.SyncGroup, F{"Group": name, "MemberID": joined.MemberID, "Generation": joined.Generation, "ProtocolType": "test", "Protocol": "p"})
	commit("member", name, joined.MemberID, joined.Generation, name, 0, 1, "")
	commit("other generation", name, joined.MemberID, joined.Generation+1, name, 0, 1, "")
	commit("no member", name, "", -1, name, 0, 1, "")
	forget("with members")
	ask("with members", kmsg.DeleteGroups, F{"Groups": []string{name}})
	if key == kmsg.OffsetDelete || key == kmsg.DeleteGroups {
		subscriptions()
	}
}

// Groups with one consumer, which reads only the topic of the story.
func subscriptions() {
	join := func(group string) *kmsg.JoinGroupResponse {
		subscription := kmsg.ConsumerMemberMetadata{Topics: []string{name}}
		joined := ask("", kmsg.JoinGroup, F{"Group": group, "SessionTimeoutMillis": 60000, "RebalanceTimeoutMillis": 60000, "InstanceID": "i",
			"ProtocolType": "consumer", "Protocols": []F{{"Name": "p", "Metadata": subscription.AppendTo(nil)}}}).(*kmsg.JoinGroupResponse)
		ask("", kmsg.SyncGroup, F{"Group": group, "MemberID": joined.MemberID, "Generation": joined.Generation, "ProtocolType": "consumer", "Protocol": "p"})
		return joined
	}
	live, emptied := name+"l", name+"e"
	member := join(live)
	for _, topic := range []string{name, "first"} {
		commit("", live, member.MemberID, member.Generation, topic, 0, 0, "")
		ask("live group, "+topic, kmsg.OffsetDelete, F{"Group": live, "Topics": in(topic, F{})["Topics"]})
	}
	ask("+live group", kmsg.OffsetFetch, F{"Groups": []F{{"Group": live}}})
	ask("", kmsg.LeaveGroup, F{"Group": emptied, "Members": []F{{"MemberID": join(emptied).MemberID, "InstanceID": "i"}}})
	ask("emptied", kmsg.OffsetDelete, F{"Group": emptied, "Topics": in(name, F{})["Topics"]})
	ask("emptied", kmsg.DeleteGroups, F{"Groups": []string{emptied}})
	ask("emptied and deleted", kmsg.DeleteGroups, F{"Groups": []string{emptied}})
}

const timeoutMillis = 600_000

// A marker is decades younger than the records. Kafka would begin a new segment for it, and a fetch reads only one.
var oneSegment = F{"Name": "segment.ms", "Value": "9223372036854775807"}

// A transactional producer. It writes to the topic of the story, and commits for its group.
type producer struct {
	transactionalID string
	id              int64
	epoch           int16
}

func (p producer) ask(label string, which kmsg.Key, fields F) kmsg.Response {
	fields["TransactionalID"], fields["ProducerID"], fields["ProducerEpoch"] = p.transactionalID, p.id, p.epoch
	return ask(label, which, fields)
}

func (p producer) initialize(label string, timeout int) producer {
	response := p.ask(label, kmsg.InitProducerID, F{"TransactionTimeoutMillis": timeout}).(*kmsg.InitProducerIDResponse)
	return producer{p.transactionalID, response.ProducerID, response.ProducerEpoch}
}

func (p producer) add(label, topic string, partitions ...int) {
	p.ask(label, kmsg.AddPartitionsToTxn, F{"Topics": []F{{"Topic": topic, "Partitions": partitions}}})
}

func (p producer) put(label string, partition int, sequence int32) {
	records := withAttributes(transactional, batch(p.id, p.epoch, sequence, 10, 20))
	request := in(name, F{"Partition": partition, "Records": records})
	request["TransactionID"], request["Acks"], request["TimeoutMillis"] = p.transactionalID, -1, 30000
	ask(label, kmsg.Produce, request)
}

func (p producer) commit(label string, request F) {
	request["Group"] = name
	p.ask(label, kmsg.TxnOffsetCommit, request)
}

// Kafka writes the markers after its response, so this waits for them.
func (p producer) end(label string, commit bool) {
	p.ask(label, kmsg.EndTxn, F{"Commit": commit})
	p.awaitMarkers()
}

func (p producer) awaitMarkers() {
	until(func() bool { return !strings.HasPrefix(p.state(""), "Prepare") })
}

func (p producer) state(label string) string {
	response := ask(label, kmsg.DescribeTransactions, F{"TransactionalIDs": []string{p.transactionalID}})
	return response.(*kmsg.DescribeTransactionsResponse).TransactionStates[0].State
}

// Sends every request of a transaction, for a producer that must be refused.
func (p producer) tryAll(label string) {
	p.add(label, name, 1)
	p.put(label, 1, 0)
	p.ask(label, kmsg.AddOffsetsToTxn, F{"Group": name})
	p.commit(label, in(name, F{"Offset": 99}))
	p.end(label+", commit", true)
	p.end(label+", abort", false)
}

func askForEnd(label string, isolationLevel int) {
	ask(label, kmsg.ListOffsets, F{"IsolationLevel": isolationLevel, "Topics": in(name, F{"Timestamp": -1})["Topics"]})
}

func transactions() {
	topicID, _ := create(name, oneSegment)
	starting := producer{name, -1, -1}
	ask("transactional", kmsg.FindCoordinator,
		F{"CoordinatorType": 1, "CoordinatorKey": name, "CoordinatorKeys": []string{name}})
	ask("unknown id", kmsg.DescribeTransactions, F{"TransactionalIDs": []string{name}})
	ask("empty id", kmsg.DescribeTransactions, F{"TransactionalIDs": []string{""}})
	producer{name, 1 << 40, 0}.tryAll("unknown id")
	producer{"", -1, -1}.initialize("empty id", timeoutMillis)
	starting.initialize("no timeout", 0)
	starting.initialize("long timeout", 1<<30)
	old := starting.initialize("first epoch", timeoutMillis)
	p := starting.initialize("second epoch", timeoutMillis)
	partition := []F{{"Topic": name, "Partitions": []int{0}}}
	read := func(label string) {
		for level, isolation := range []string{", read_uncommitted", ", read_committed"} {
			topics := []F{{"Topic": name, "TopicID": topicID, "Partitions": []F{{"PartitionMaxBytes": 1 << 20}}}}
			ask(label+isolation, kmsg.Fetch, F{"IsolationLevel": level, "Topics": topics})
			askForEnd(label+isolation, level)
			groups := []F{{"Group": name, "Topics": partition}}
			ask(label+isolation, kmsg.OffsetFetch,
				F{"RequireStable": level == 1, "Group": name, "Topics": partition, "Groups": groups})
		}
	}
	look := func(label string) {
		read("+" + label)
		ask(label, kmsg.DescribeTransactions, F{"TransactionalIDs": []string{name}})
		ask(label, kmsg.DescribeProducers, F{"Topics": partition})
		own := []int64{p.id}
		ask(label, kmsg.ListTransactions, F{"ProducerIDFilters": own})
		ask(label+", by state", kmsg.ListTransactions,
			F{"ProducerIDFilters": own, "StateFilters": []string{"Ongoing", "Other"}})
		ask(label+", by age", kmsg.ListTransactions, F{"ProducerIDFilters": own, "DurationFilterMillis": timeoutMillis})
	}
	look("none begun")
	p.put("none begun", 0, 0)
	p.commit("none begun", in(name, F{"Offset": 1}))
	p.end("none begun, commit", true)
	p.end("none begun, abort", false)
	p.add("no topic", "missing", 0)
	p.add("no partition", name, 0, 2)
	p.add("plain", name, 0)
	p.add("repeat", name, 0)
	p.put("not added", 1, 0)
	p.put("transactional", 0, 0)
	put("no transactional id", name, 0, -1, withAttributes(transactional, batch(p.id, p.epoch, 2, 30)))
	put("outside its transaction", name, 0, -1, batch(p.id, p.epoch, 2, 30))
	put("control batch", name, 0, -1, withAttributes(control, batch(-1, -1, -1, 30)))
	put("", name, 0, -1, batch(-1, -1, -1, 30))
	old.tryAll("fenced")
	producer{name, p.id, p.epoch + 1}.tryAll("future epoch")
	producer{name, p.id ^ 1<<40, p.epoch}.tryAll("other producer")
	look("open")
	p.commit("not added", in(name, F{"Offset": 1}))
	p.ask("plain", kmsg.AddOffsetsToTxn, F{"Group": name})
	p.commit("no topic", in("missing", F{}))
	p.commit("long metadata", in(name, F{"Metadata": fmt.Sprintf("%4097s", "")}))
	p.commit("plain", in(name, F{"Offset": 7, "Metadata": "note"}))
	if key == kmsg.TxnOffsetCommit && version >= 3 {
		p.commit("unknown member", F{"MemberID": "nobody", "Generation": 1, "Topics": in(name, F{})["Topics"]})
	}
	read("+offset pending")
	p.end("commit", true)
	p.end("commit again", true)
	p.end("abort after a commit", false)
	p.put("after its end", 0, 2)
	look("transaction committed")

	p.add("next", name, 0)
	p.put("next transaction", 0, 2)
	p.ask("next", kmsg.AddOffsetsToTxn, F{"Group": name})
	p.commit("next", in(name, F{"Offset": 8}))
	p.end("abort", false)
	p.end("abort again", false)
	p.end("commit after an abort", true)
	look("transaction aborted")

	if key == kmsg.InitProducerID && version >= 3 {
		producer{name, p.id, -1}.initialize("only an id", timeoutMillis)
		producer{name, p.id ^ 1<<40, p.epoch}.initialize("other producer", timeoutMillis)
		p.initialize("own epoch", timeoutMillis)
		p.initialize("own epoch again", timeoutMillis)
		old.initialize("fenced", timeoutMillis)
	}
	p = starting.initialize("", timeoutMillis)
	p.add("", name, 0)
	p.put("", 0, 0)
	starting.initialize("while open", timeoutMillis)
	until(func() bool { return starting.initialize("", timeoutMillis).id >= 0 })
	p.tryAll("replaced")
	read("+replaced")
}

// Creates the topic of the story, and begins a transaction with two records in its partition 0.
func begin(timeout int) (producer, [16]byte) {
	topicID, _ := create(name, oneSegment)
	p := producer{name, -1, -1}.initialize("", timeout)
	p.add("", name, 0)
	p.put("", 0, 0)
	return p, topicID
}

func sequences() {
	p, _ := begin(timeoutMillis)
	p.put("+repeat", 0, 0)
	p.put("+gap", 0, 3)
	p.add("+nothing", name)
	p.add("", name, 1)
	p.end("", true)
	ask("+added without records", kmsg.ListOffsets, in(name, F{"Partition": 1, "Timestamp": -1}))
	p.add("", name, 0)
	p.put("+gap in the next transaction", 0, 3)
	p.put("+next sequence", 0, 2)
	p.put("+repeat in the next transaction", 0, 0)
	p.end("", false)
	put("+between transactions", name, 0, -1, batch(p.id, p.epoch, 4, 30))
	// Kafka remembers the sequence of this refused batch, and takes no later one in this epoch.
	p.put("+repeat after its end", 0, 0)
	p = p.initialize("", timeoutMillis)
	p.add("", name, 0)
	p.put("+new epoch not from 0", 0, 5)
	p.put("+new epoch", 0, 0)
}

func searches() {
	p, topicID := begin(timeoutMillis)
	put("", name, 0, -1, batch(-1, -1, -1, 30))
	search := func(state string) {
		for level := range 2 {
			label := fmt.Sprintf("+%s, level %d", state, level)
			for _, time := range []int{-3, -2, 0, 15, 25, 35} {
				topics := in(name, F{"Timestamp": time})["Topics"]
				ask(fmt.Sprint(label, ", time ", time), kmsg.ListOffsets, F{"IsolationLevel": level, "Topics": topics})
			}
			for _, offset := range []int{2, 3, 5} {
				partitions := []F{{"FetchOffset": offset, "PartitionMaxBytes": 1 << 20}}
				topics := []F{{"TopicID": topicID, "Partitions": partitions}}
				ask(fmt.Sprint(label, ", from ", offset), kmsg.Fetch, F{"IsolationLevel": level, "Topics": topics})
			}
		}
	}
	search("open")
	p.end("", false)
	search("aborted")
	ask("+no topic", kmsg.DescribeProducers, F{"Topics": []F{{"Topic": "missing", "Partitions": []int{0}}}})
	ask("+empty, and no partition", kmsg.DescribeProducers, F{"Topics": []F{{"Topic": name, "Partitions": []int{1, 2}}}})
}

func pendingOffsets() {
	p, _ := begin(timeoutMillis)
	look := func(label string) {
		ask(label, kmsg.OffsetFetch, F{"RequireStable": true, "Groups": []F{{"Group": name}}})
	}
	send := func(offset int) {
		p.ask("", kmsg.AddOffsetsToTxn, F{"Group": name})
		p.commit("", in(name, F{"Offset": offset}))
	}
	send(2)
	look("+only a pending offset")
	p.commit("+no partition", in(name, F{"Partition": 2}))
	send(1)
	p.end("", true)
	look("+sent twice")
	send(3)
	commit("+beside a pending offset", name, "", -1, name, 0, 4, "")
	look("+beside a pending offset")
	p.end("", true)
	look("+overtaken")
	send(5)
	ask("+with a pending offset", kmsg.DeleteGroups, F{"Groups": []string{name}})
}

func memberOffsets() {
	p, _ := begin(timeoutMillis)
	p.ask("", kmsg.AddOffsetsToTxn, F{"Group": name})
	send := func(label, member string, generation int32, instance any) {
		request := in(name, F{})
		request["MemberID"], request["Generation"], request["InstanceID"] = member, generation, instance
		p.commit(label, request)
	}
	joined := ask("", kmsg.JoinGroup, F{"Group": name, "SessionTimeoutMillis": 60000, "RebalanceTimeoutMillis": 60000,
		"InstanceID": "i", "ProtocolType": "test", "Protocols": []F{{"Name": "p"}}}).(*kmsg.JoinGroupResponse)
	member, generation := joined.MemberID, joined.Generation
	send("+completing", member, generation, "i")
	ask("", kmsg.SyncGroup,
		F{"Group": name, "MemberID": member, "Generation": generation, "ProtocolType": "test", "Protocol": "p"})
	send("+member", member, generation, "i")
	send("+old generation", member, generation-1, "i")
	send("+no generation", member, -1, nil)
	send("+replaced member", "other", generation, "i")
	send("+unknown member", "other", generation, nil)
	send("+no member", "", -1, nil)
}

// A producer names its epoch to go on after an error (KIP-360).
func recoveries() {
	p, _ := begin(timeoutMillis)
	producer{name + "e", p.id ^ 1<<40, 5}.initialize("+expired id", timeoutMillis)
	producer{name, p.id, p.epoch + 1}.initialize("+future epoch while open", timeoutMillis)
	name += "o"
	p, _ = begin(timeoutMillis)
	p.initialize("", timeoutMillis)
	p.awaitMarkers()
	p.initialize("+own epoch while open, repeated", timeoutMillis)
}

func timeout() {
	p, _ := begin(2000)
	until(func() bool { return p.state("") == "CompleteAbort" })
	p.state("+timed out")
	p.tryAll("+timed out")
	p.initialize("+timed out", timeoutMillis)
	producer{name, -1, -1}.initialize("+after a timeout", timeoutMillis)
}

func removals() {
	p, _ := begin(timeoutMillis)
	ask("+open records", kmsg.DeleteRecords, in(name, F{"Offset": 1}))
	askForEnd("+open records removed", 1)
	p.end("open records removed", true)
	name += "d"
	p, _ = begin(timeoutMillis)
	ask("", kmsg.DeleteTopics, F{"Topics": []F{{"Topic": name}}})
	p.end("topic deleted", true)
}

// What Kafka's tool sends to abort a transaction.
func markers() {
	create(name)
	producer{name, -1, -1}.initialize("", timeoutMillis)
	p := producer{name, -1, -1}.initialize("", timeoutMillis)
	p.add("", name, 0)
	p.put("", 0, 0)
	write := func(label, topic string, epoch int16, commit bool) {
		topics := []F{{"Topic": topic, "Partitions": []int{0}}}
		marker := F{"ProducerID": p.id, "ProducerEpoch": epoch, "Committed": commit, "Topics": topics}
		ask(label, key, F{"Markers": []F{marker}})
	}
	write("no topic", "missing", p.epoch, false)
	write("old epoch", name, p.epoch-1, false)
	write("abort", name, p.epoch, false)
	askForEnd("+aborted", 1)
	write("commit", name, p.epoch, true)
	p.end("+commit", true)
}

func topics() {
	topic := func(name string, partitions, replicas int) F {
		return F{"Topics": []F{{"Topic": name, "NumPartitions": partitions, "ReplicationFactor": replicas}}}
	}
	ask("plain", kmsg.CreateTopics, topic(name, 2, 1))
	await(name)
	ask("exists", kmsg.CreateTopics, topic(name, 2, 1))
	ask("illegal name", kmsg.CreateTopics, topic("a b", 1, 1))
	ask("no name", kmsg.CreateTopics, topic("", 1, 1))
	ask("no partitions", kmsg.CreateTopics, topic("missing", 0, 1))
	ask("no replicas", kmsg.CreateTopics, topic("missing", 1, 0))
	ask("defaults", kmsg.CreateTopics, topic(name+"d", -1, -1))
	ask("only checks", kmsg.CreateTopics, F{"Topics": topic("missing", 3, 1)["Topics"], "ValidateOnly": true})
	twice := F{"Topic": name + "t", "NumPartitions": 1, "ReplicationFactor": 1}
	ask("twice", kmsg.CreateTopics, F{"Topics": []F{twice, twice}})
	ask("+named twice", kmsg.Metadata, F{"Topics": []F{{"Topic": name + "t"}}})
	ask("twice", kmsg.CreatePartitions, F{"Topics": []F{{"Topic": name, "Count": 4}, {"Topic": name, "Count": 5}}})
	ask("twice", kmsg.DeleteTopics, F{"TopicNames": []string{name, name}, "Topics": []F{{"Topic": name}, {"Topic": name}}})
	grow := func(label, name string, count int) {
		ask(label, kmsg.CreatePartitions, F{"Topics": []F{{"Topic": name, "Count": count}}})
	}
	grow("more", name, 3)
	grow("as many", name, 3)
	grow("fewer", name, 1)
	grow("no topic", "missing", 2)
	for _, label := range []string{"plain", "no topic"} {
		ask(label, kmsg.DeleteTopics, F{"TopicNames": []string{name}, "Topics": []F{{"Topic": name}}})
	}
	if key == kmsg.DeleteTopics && version >= 6 {
		id, _ := create(name + "i")
		ask("by id", key, F{"Topics": []F{{"TopicID": id}}})
		ask("unknown id", key, F{"Topics": []F{{"TopicID": id}}})
	}
}

func configs() {
	create(name)
	alter := kmsg.IncrementalAlterConfigs
	if key == kmsg.AlterConfigs {
		alter = key
	}
	set := func(label, topic, config, value string) {
		ask(label, alter, F{"Resources": []F{{"ResourceType": "TOPIC", "ResourceName": topic, "Configs": []F{{"Name": config, "Value": value}}}}})
	}
	describe := func(label, topic, config string) []kmsg.DescribeConfigsResponseResourceConfig {
		request := F{"Resources": []F{{"ResourceType": "TOPIC", "ResourceName": topic, "ConfigNames": []string{config}}}}
		return ask(label, kmsg.DescribeConfigs, request).(*kmsg.DescribeConfigsResponse).Resources[0].Configs
	}
	describe("default", name, "cleanup.policy")
	describe("no topic", "missing", "cleanup.policy")
	set("plain", name, "retention.ms", "5000")
	until(func() bool { return *describe("", name, "retention.ms")[0].Value == "5000" })
	describe("+set", name, "retention.ms")
	set("no number", name, "retention.ms", "soon")
	set("no policy", name, "cleanup.policy", "other")
	set("no config", name, "no.such", "1")
	set("no topic", "missing", "retention.ms", "5000")
	if key == kmsg.IncrementalAlterConfigs && version == newest[key] {
		everyConfig(name + "e")
	}
}

// Each config that the broker describes is tried with many values. One that is valid is set, read back, and deleted.
func everyConfig(topic string) {
	const set, remove = "SET", "DELETE"
	create(topic)
	describe := func(label string, configs ...string) []kmsg.DescribeConfigsResponseResourceConfig {
		request := F{"Resources": []F{{"ResourceType": "TOPIC", "ResourceName": topic, "ConfigNames": configs}}}
		return ask(label, kmsg.DescribeConfigs, request).(*kmsg.DescribeConfigsResponse).Resources[0].Configs
	}
	for _, config := range describe("+defaults") {
		alter := func(label string, operation, value string, validateOnly bool) bool {
			change := []F{{"Name": config.Name, "Op": operation, "Value": value}}
			request := F{"Resources": []F{{"ResourceType": "TOPIC", "ResourceName": topic, "Configs": change}}, "ValidateOnly": validateOnly}
			return ask(label, key, request).(*kmsg.IncrementalAlterConfigsResponse).Resources[0].ErrorCode == 0
		}
		isSet := func() bool { return describe("", config.Name)[0].Source == kmsg.ConfigSourceDynamicTopicConfig }
		var valid []string
		for _, value := range []string{"2097152", "5", "0.25", "false", "zstd", "LogAppendTime", "compact", "0:1", "-1", "-2", "0", "3000000000", "true", ""} {
			if alter(fmt.Sprintf("check %s=%s", config.Name, value), set, value, true) {
				valid = append(valid, value)
			}
		}
		alter("set "+config.Name, set, valid[0], false)
		until(isSet)
		describe("+set "+config.Name, config.Name)
		alter("delete "+config.Name, remove, "", false)
		until(func() bool { return !isSet() })
	}
	describe("+defaults again")
}

func in(topic string, partition F) F {
	return F{"Topics": []F{{"Topic": topic, "Partitions": []F{partition}}}}
}

// Makes a topic with two partitions. Returns its id and its leader epoch.
func create(topic string, configs ...F) ([16]byte, int32) {
	ask("", kmsg.CreateTopics, F{"Topics": []F{{"Topic": topic, "NumPartitions": 2, "ReplicationFactor": 1, "Configs": configs}}})
	return await(topic)
}

// Kafka answers CreateTopics before it serves the topic.
func await(topic string) ([16]byte, int32) {
	for partition := range 2 {
		until(func() bool {
			found := ask("", kmsg.ListOffsets, in(topic, F{"Partition": partition, "Timestamp": -1}))
			return found.(*kmsg.ListOffsetsResponse).Topics[0].Partitions[0].ErrorCode == 0
		})
	}
	found := ask("", kmsg.Metadata, F{"Topics": []F{{"Topic": topic}}}).(*kmsg.MetadataResponse).Topics[0]
	return found.TopicID, found.Partitions[0].LeaderEpoch
}

// The topic of the story gets five records in partition 0.
func filled() ([16]byte, int32) {
	id, epoch := create(name)
	put("", name, 0, -1, batch(-1, -1, -1, 10, 30, 20))
	put("", name, 0, -1, batch(-1, -1, -1, 50, 40))
	return id, epoch
}

func put(label, topic string, partition, acks int, records []byte) {
	request := in(topic, F{"Partition": partition, "Records": records})
	request["Acks"], request["TimeoutMillis"] = acks, 30000
	ask(label, kmsg.Produce, request)
}

func commit(label, group, member string, generation int32, topic string, partition, offset int, metadata string) int16 {
	request := in(topic, F{"Partition": partition, "Offset": offset, "Metadata": metadata})
	request["Group"], request["MemberID"], request["Generation"] = group, member, generation
	return ask(label, kmsg.OffsetCommit, request).(*kmsg.OffsetCommitResponse).Topics[0].Partitions[0].ErrorCode
}

// One record for each time.
func batch(producer int64, epoch int16, sequence int32, times ...int64) []byte {
	all := kmsg.RecordBatch{PartitionLeaderEpoch: -1, Magic: 2, LastOffsetDelta: int32(len(times) - 1), FirstTimestamp: times[0],
		ProducerID: producer, ProducerEpoch: epoch, FirstSequence: sequence, NumRecords: int32(len(times))}
	for index, time := range times {
		record := kmsg.Record{TimestampDelta64: time - times[0], OffsetDelta: int32(index), Key: [][]byte{nil, {}, {1}}[index],
			Value: [][]byte{{2}, nil, {}}[index], Headers: []kmsg.Header{{Key: "h"}, {Key: "h", Value: []byte{3}}}[:index]}
		record.Length = int32(len(record.AppendTo(nil)) - 1)
		all.Records, all.MaxTimestamp = record.AppendTo(all.Records), max(all.MaxTimestamp, time)
	}
	all.Length = int32(len(all.AppendTo(nil)) - 12)
	all.CRC = int32(crc32.Checksum(all.AppendTo(nil)[21:], crc32.MakeTable(crc32.Castagnoli)))
	return all.AppendTo(nil)
}

// Attributes of a batch.
const transactional, control = 0x10, 0x20

func withAttributes(attributes uint16, batch []byte) []byte {
	binary.BigEndian.PutUint16(batch[21:], attributes)
	binary.BigEndian.PutUint32(batch[17:], crc32.Checksum(batch[21:], crc32.MakeTable(crc32.Castagnoli)))
	return batch
}

// The records and markers of a fetch, without the limits of their batches, which each broker may choose.
// Like a client, it drops the transactions that the response lists as aborted.
func records(partition kmsg.FetchResponseTopicPartition) (found []F) {
	aborting := map[int64]bool{}
	for batches := partition.RecordBatches; len(batches) > 0; {
		var all kmsg.RecordBatch
		must(all.ReadFrom(batches))
		if uint32(all.CRC) != crc32.Checksum(batches[21:12+all.Length], crc32.MakeTable(crc32.Castagnoli)) {
			log.Fatal("a batch has a wrong checksum")
		}
		for _, aborted := range partition.AbortedTransactions {
			if aborted.FirstOffset == all.FirstOffset {
				aborting[aborted.ProducerID] = true
			}
		}
		if all.Attributes&control != 0 {
			delete(aborting, all.ProducerID)
		}
		for rest := all.Records; len(rest) > 0 && !aborting[all.ProducerID]; {
			var record kmsg.Record
			length, prefix := binary.Varint(rest)
			must(record.ReadFrom(rest[:prefix+int(length)]))
			time, isAppendTime := all.FirstTimestamp+record.TimestampDelta64, all.Attributes&8 != 0
			if isAppendTime {
				time = all.MaxTimestamp
			}
			found = append(found, F{"Offset": all.FirstOffset + int64(record.OffsetDelta), "Time": time, "IsAppendTime": isAppendTime,
				"Key": record.Key, "Value": record.Value, "Headers": record.Headers,
				"Kind": all.Attributes & (transactional | control)})
			rest = rest[prefix+int(length):]
		}
		batches = batches[12+all.Length:]
	}
	return found
}

// Prints the answer if this is the request of the story, or if the label begins with a plus. An empty label only prepares something.
func ask(label string, which kmsg.Key, fields F) kmsg.Response {
	request := which.Request()
	fill(request, fields)
	request.SetVersion(newest[which])
	if which == key && label != "" {
		request.SetVersion(version)
	}
	began := time.Now()
	response := exchange(os.Args[2], request)
	if label != "" && (which == key || label[0] == '+') {
		line := F{"request": which.Name(), "case": fmt.Sprintf("%s %d: %s", key.Name(), version, label), "name": name, "answer": response}
		if fetched, ok := response.(*kmsg.FetchResponse); ok && len(fetched.Topics) > 0 {
			line["records"] = records(fetched.Topics[0].Partitions[0])
			line["waited"] = time.Since(began).Milliseconds() >= int64(request.(*kmsg.FetchRequest).MaxWaitMillis)*9/10
		}
		switch response := response.(type) {
		case *kmsg.ShareFetchResponse:
			line["records"] = acquired(response)
			line["acknowledged"] = acknowledgedPartitions(request.(*kmsg.ShareFetchRequest))
		case *kmsg.ConsumerGroupHeartbeatResponse, *kmsg.ShareGroupHeartbeatResponse:
			line["epoch"] = fields["MemberEpoch"]
		}
		must(json.NewEncoder(os.Stdout).Encode(line))
	}
	return response
}

// Returns nil if the broker closes the connection.
func exchange(address string, request kmsg.Request) kmsg.Response {
	connection := shared
	if connection == nil {
		connection = dial(address)
		defer connection.Close()
	}
	connection.SetDeadline(time.Now().Add(time.Minute))
	_, err := connection.Write(kmsg.NewRequestFormatter(kmsg.FormatterClientID("answers")).AppendRequest(nil, request, 1))
	must(err)
	var length uint32
	if err = binary.Read(connection, binary.BigEndian, &length); err == io.EOF {
		return nil
	}
	must(err)
	body := make([]byte, length)
	_, err = io.ReadFull(connection, body)
	must(err)
	response := request.ResponseKind()
	body = body[4:]
	if response.IsFlexible() && request.Key() != int16(kmsg.ApiVersions) {
		body = body[1:]
	}
	// The decoder does not notice bytes behind the end.
	if err = response.ReadFrom(body); err != nil || len(response.AppendTo(nil)) < len(body) {
		log.Fatalf("%s %d: malformed answer (%v): %x", kmsg.NameForKey(request.Key()), request.GetVersion(), err, body)
	}
	return response
}

func dial(address string) net.Conn {
	connection, err := net.Dial("tcp", address)
	must(err)
	return connection
}

func until(condition func() bool) {
	for deadline := time.Now().Add(time.Minute); !condition(); time.Sleep(10 * time.Millisecond) {
		if time.Now().After(deadline) {
			log.Panicf("waited for a minute in the story %s", name)
		}
	}
}

// Sets the fields of a struct, after its defaults.
func fill(pointer any, fields F) {
	pointer.(interface{ Default() }).Default()
	for field, value := range fields {
		target := reflect.ValueOf(pointer).Elem().FieldByName(field)
		if list, ok := value.([]F); ok {
			target.Set(reflect.MakeSlice(target.Type(), len(list), len(list)))
			for index, item := range list {
				fill(target.Index(index).Addr().Interface(), item)
			}
		} else {
			text, _ := json.Marshal(value)
			must(json.Unmarshal(text, target.Addr().Interface()))
		}
	}
}

func must(err error) {
	if err != nil {
		log.Panic(name, ": ", err)
	}
}
