// The stories of the consumer protocol (KIP-848).
package main

import (
	"fmt"
	"maps"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Epochs with a meaning of their own. Only a static member can pause.
const joining, leaving, pausing = 0, -1, -2

// A member of the group of the story.
type consumer struct {
	id       string
	epoch    int32
	assigned []F
}

func (c *consumer) heartbeat(label string, more F) {
	request := merged(F{"Group": name, "MemberID": c.id, "MemberEpoch": c.epoch}, more)
	response := ask(label, kmsg.ConsumerGroupHeartbeat, request).(*kmsg.ConsumerGroupHeartbeatResponse)
	if response.ErrorCode == 0 && response.MemberEpoch > 0 {
		c.epoch = response.MemberEpoch
	}
	if response.Assignment != nil {
		c.assigned = []F{}
		for _, topic := range response.Assignment.Topics {
			c.assigned = append(c.assigned, F{"TopicID": topic.TopicID, "Partitions": topic.Partitions})
		}
	}
}

// Tells the broker that the member owns exactly what was assigned to it.
func (c *consumer) confirm(label string) {
	c.heartbeat(label, F{"Topics": c.assigned})
}

func (c *consumer) leave(label string) {
	c.heartbeat(label, F{"MemberEpoch": leaving})
}

// With `range`, both brokers must give the first partition to the member with the first id.
func joinConsumer(label, id string, more F) *consumer {
	c := &consumer{id: id, epoch: joining}
	c.heartbeat(label, merged(F{"RebalanceTimeoutMillis": 60000, "SubscribedTopicNames": []string{name},
		"ServerAssignor": "range", "Topics": []F{}}, more))
	return c
}

func describeConsumers(label string) kmsg.ConsumerGroupDescribeResponseGroup {
	response := ask(label, kmsg.ConsumerGroupDescribe, F{"Groups": []string{name}})
	return response.(*kmsg.ConsumerGroupDescribeResponse).Groups[0]
}

func consumers() {
	tell(handOver, staticConsumers, consumerSubscriptions)
	if key == kmsg.ConsumerGroupHeartbeat {
		tell(invalidHeartbeats)
	}
	if key == kmsg.ConsumerGroupHeartbeat && version == newest[key] {
		tell(patterns, evictions)
	}
}

func handOver() {
	create(name)
	describeConsumers("no group")
	(&consumer{id: "nobody", epoch: 1}).heartbeat("no group", nil)
	(&consumer{id: "nobody"}).leave("leaves no group")
	a := joinConsumer("first", "a", F{"RackID": "r"})
	first := *a
	a.confirm("confirms")
	a.heartbeat("nothing new", nil)
	a.heartbeat("all fields",
		F{"RebalanceTimeoutMillis": 60000, "SubscribedTopicNames": []string{name}, "Topics": a.assigned})
	a.heartbeat("later epoch", F{"MemberEpoch": a.epoch + 1})
	a.heartbeat("unknown member", F{"MemberID": "nobody"})
	(&consumer{id: "nobody"}).leave("unknown member leaves")
	describeConsumers("+after refusals")
	ask("operations", kmsg.ConsumerGroupDescribe, F{"Groups": []string{name}, "IncludeAuthorizedOperations": true})
	ask("no name", kmsg.ConsumerGroupDescribe, F{"Groups": []string{""}})

	b := joinConsumer("waiting, joins", "b", nil)
	describeConsumers("second has joined")
	a.heartbeat("must revoke", nil)
	a.heartbeat("has not revoked", F{"Topics": first.assigned})
	a.heartbeat("does not say what it owns", nil)
	b.confirm("waiting, not revoked")
	describeConsumers("revoking")
	a.confirm("has revoked")
	describeConsumers("revoked")
	b.heartbeat("gets a partition", nil)
	b.confirm("second confirms")
	describeConsumers("handed over")
	first.heartbeat("previous epoch, no list", nil)
	first.confirm("previous epoch, revoked partition")
	a.heartbeat("previous epoch", F{"MemberEpoch": first.epoch, "Topics": a.assigned})

	c := joinConsumer("more members than partitions", "c", nil)
	a.heartbeat("not affected", nil)
	c.leave("")
	b.leave("leaves")
	b.heartbeat("after leaving", nil)
	a.heartbeat("takes over", nil)
	first.heartbeat("old epoch", F{"Topics": []F{}})
	joinConsumer("joins again", "a", nil).leave("last leaves")
	describeConsumers("empty")
}

func invalidHeartbeats() {
	id, _ := create(name)
	for label, fields := range map[string]F{
		"no name":              {"Group": ""},
		"blank name":           {"Group": " "},
		"empty instance":       {"InstanceID": ""},
		"empty rack":           {"RackID": ""},
		"no rebalance timeout": {"RebalanceTimeoutMillis": -1},
		"no subscription":      {"SubscribedTopicNames": nil},
		"no list of owned":     {"Topics": nil},
		"joins as an owner":    {"Topics": []F{{"TopicID": id, "Partitions": []int{0}}}},
		"unknown assignor":     {"ServerAssignor": "other"},
		"pauses, not static":   {"MemberEpoch": pausing},
		"epoch -3":             {"MemberEpoch": -3},
		"epoch without an id":  {"MemberEpoch": 1, "MemberID": ""},
	} {
		joinConsumer(label, "a", fields)
	}
	describeConsumers("+after invalid heartbeats")
	joinConsumer("no id", "", nil)
}

func staticConsumers() {
	create(name)
	static := F{"InstanceID": "i"}
	a := joinConsumer("static", "a", static)
	joinConsumer("instance in use", "b", static)
	a.heartbeat("instance of another", F{"MemberID": "b", "InstanceID": "i"})
	a.heartbeat("unknown instance", F{"InstanceID": "j"})
	a.heartbeat("another pauses", F{"MemberID": "b", "InstanceID": "i", "MemberEpoch": pausing})
	a.heartbeat("pauses", F{"InstanceID": "i", "MemberEpoch": pausing})
	describeConsumers("paused")
	a.heartbeat("after pausing", static)
	b := joinConsumer("successor", "b", static)
	a.heartbeat("replaced", static)
	describeConsumers("replaced")
	b.heartbeat("static leaves", F{"InstanceID": "i", "MemberEpoch": leaving})
	joinConsumer("static after leaving", "c", static)
	ask("+by an operator", kmsg.LeaveGroup, F{"Group": name, "Members": []F{{"InstanceID": "i"}, {"InstanceID": "j"}}})
	describeConsumers("removed")
}

func consumerSubscriptions() {
	a := joinConsumer("no topic", "a", F{"ServerAssignor": nil})
	describeConsumers("no topic")
	create(name)
	until(func() bool { a.confirm(""); return len(a.assigned) > 0 })
	describeConsumers("topic created")
	ask("", kmsg.CreatePartitions, F{"Topics": []F{{"Topic": name, "Count": 3}}})
	until(func() bool { a.confirm(""); return len(a.assigned[0]["Partitions"].([]int32)) == 3 })
	describeConsumers("topic grown")
	a.heartbeat("unsubscribes", F{"SubscribedTopicNames": []string{}})
	a.confirm("has unsubscribed")
	a.heartbeat("topic twice, and an illegal one", F{"SubscribedTopicNames": []string{name, name, "a b"}})
	a.heartbeat("", F{"SubscribedTopicNames": []string{name}})
	ask("", kmsg.DeleteTopics, F{"Topics": []F{{"Topic": name}}})
	until(func() bool { a.confirm(""); return len(a.assigned) == 0 })
	a.confirm("")
	describeConsumers("topic deleted")
}

func patterns() {
	create(name)
	create(name + "-longer")
	only := func(pattern string) F { return F{"SubscribedTopicNames": nil, "SubscribedTopicRegex": pattern} }
	// Kafka resolves a pattern after its response.
	a := joinConsumer("", "a", only("(?i)T"+name[1:]+`\d*`))
	until(func() bool { a.confirm(""); return len(a.assigned) > 0 })
	describeConsumers("+pattern")
	for _, pattern := range []string{"(", "[b-a]", "*", `(a)\1`, "(?=a)", "a{1001}", "a**"} {
		joinConsumer("pattern "+pattern, "b", merged(only(pattern), F{"Group": name + pattern}))
	}
	a.heartbeat("changes to an invalid pattern", only("("))
	a.heartbeat("drops its pattern", only(""))
	a.confirm("")
	describeConsumers("+no pattern")
	for index, pattern := range []string{`\Qx.y\E`, "x[[:alpha:]]+", "^(?P<n>x|y)$", `x\pL`, "x{,"} {
		joinConsumer("pattern "+pattern, "b", merged(only(pattern), F{"Group": fmt.Sprint(name, "v", index)}))
	}
	joinConsumer("long pattern", "b", merged(only(fmt.Sprintf("%2049s", "")), F{"Group": name + "l"}))
}

func evictions() {
	create(name)
	a := joinConsumer("", "a", F{"RebalanceTimeoutMillis": 200})
	b := joinConsumer("", "b", nil)
	until(func() bool { a.heartbeat("", nil); return len(describeConsumers("").Members) == 1 })
	a.confirm("revokes too late")
	b.heartbeat("after an eviction", nil)
	configureGroup("consumer.heartbeat.interval.ms", "200")
	configureGroup("consumer.session.timeout.ms", "1000")
	b.confirm("own interval")
	until(func() bool { return len(describeConsumers("").Members) == 0 })
	b.heartbeat("session timed out", nil)
}

func consumerCommits() {
	// Older versions can't ask for all commits of a group.
	if key == kmsg.OffsetFetch && version < 2 {
		return
	}
	p, _ := begin(timeoutMillis)
	p.ask("", kmsg.AddOffsetsToTxn, F{"Group": name})
	offset := 0
	try := func(label, member string, epoch int32, partition int) {
		label = "consumer, " + label
		offset++
		commit(label, name, member, epoch, name, partition, offset, "")
		request := in(name, F{"Partition": partition, "Offset": offset})
		p.commit(label, merged(request, F{"MemberID": member, "Generation": epoch}))
		group := F{"Group": name, "MemberID": member, "MemberEpoch": epoch}
		if member == "" {
			group["MemberID"] = nil
		}
		ask(label, kmsg.OffsetFetch, F{"Group": name, "Groups": []F{group}})
	}
	a := joinConsumer("", "a", nil)
	first := a.epoch
	try("member", "a", first, 0)
	try("later epoch", "a", first+1, 0)
	try("no epoch", "a", -1, 0)
	try("unknown member", "nobody", first, 0)
	try("no member", "", -1, 0)
	b := joinConsumer("", "b", nil)
	a.heartbeat("", nil)
	try("revoking", "a", first, 1)
	a.confirm("")
	try("old epoch, kept partition", "a", first, 0)
	try("old epoch, revoked partition", "a", first, 1)
	try("partition of another", "a", a.epoch, 1)
	b.leave("")
	a.confirm("")
	try("old epoch, regained partition", "a", first, 1)
	a.leave("")
	try("after leaving", "a", a.epoch, 0)
	try("empty group", "", -1, 0)
	p.end("", false)
	ask("+consumer, in the end", kmsg.OffsetFetch, F{"Group": name, "Groups": []F{{"Group": name}}})
}

func merged(fields, more F) F {
	all := maps.Clone(fields)
	maps.Copy(all, more)
	return all
}
