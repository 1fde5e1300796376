// The stories about all types of group: requests that meet another type, and the configs of groups.
package main

import (
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Each joins the group of the story, and returns a function that leaves it.
var groupTypes = map[string]func(label string) func(){
	"classic": func(label string) func() {
		subscription := kmsg.ConsumerMemberMetadata{Topics: []string{name}}
		protocols := []F{{"Name": "range", "Metadata": subscription.AppendTo(nil)}}
		who := F{"Group": name, "InstanceID": "i", "ProtocolType": "consumer"}
		request := merged(who,
			F{"SessionTimeoutMillis": 60000, "RebalanceTimeoutMillis": 60000, "Protocols": protocols})
		joined := ask(label, kmsg.JoinGroup, request).(*kmsg.JoinGroupResponse)
		nothing := new(kmsg.ConsumerMemberAssignment).AppendTo(nil)
		ask("", kmsg.SyncGroup, merged(who, F{"MemberID": joined.MemberID, "Generation": joined.Generation,
			"Protocol": "range", "GroupAssignment": []F{{"MemberID": joined.MemberID, "MemberAssignment": nothing}}}))
		return func() { ask("", kmsg.LeaveGroup, F{"Group": name, "Members": []F{{"InstanceID": "i"}}}) }
	},
	"consumer": func(label string) func() {
		member := joinConsumer(label, "a", nil)
		return func() { member.leave("") }
	},
	"share": func(label string) func() {
		member := joinShare(label, "a", F{"SubscribedTopicNames": []string{"missing"}})
		return func() { member.leave("") }
	},
}

// The request of the story meets a group of each type, with and without a member.
func everyGroupType() {
	story := name
	for groupType, join := range groupTypes {
		states := []string{"live", "empty"}
		if groupType == "share" {
			// It has never had a topic.
			states = append(states, "unused")
		}
		for _, state := range states {
			name = fmt.Sprint(story, "-", state, "-", groupType)
			if groupType != "share" {
				commit("", name, "", -1, "first", 0, 7, "")
			}
			if groupType == "share" && state == "empty" {
				resetShare("", name, "first", 0, 0)
			}
			if leave := join(""); state != "live" {
				leave()
			}
			label := fmt.Sprint(state, " ", groupType, " group")
			meetings[key](label)
			ask("+after "+label, kmsg.OffsetFetch,
				F{"Group": name, "Topics": firstPartition, "Groups": []F{{"Group": name}}})
		}
	}
}

var firstPartition = []F{{"Topic": "first", "Partitions": []int{0}}}

var meetings = map[kmsg.Key]func(label string){
	kmsg.JoinGroup:                 joinAs("classic"),
	kmsg.ConsumerGroupHeartbeat:    joinAs("consumer"),
	kmsg.ShareGroupHeartbeat:       joinAs("share"),
	kmsg.Heartbeat:                 asClassicMember,
	kmsg.SyncGroup:                 asClassicMember,
	kmsg.DescribeGroups:            byGroupName,
	kmsg.ConsumerGroupDescribe:     byGroupName,
	kmsg.DeleteGroups:              byGroupName,
	kmsg.ShareGroupDescribe:        func(label string) { describeShare(label) },
	kmsg.DescribeShareGroupOffsets: func(label string) { describeShareOffsets(label, nil) },
	kmsg.AlterShareGroupOffsets:    func(label string) { resetShare(label, name, "first", 0, 0) },
	kmsg.DeleteShareGroupOffsets:   func(label string) { deleteShareOffsets(label, name, "first") },
	kmsg.OffsetCommit:              func(label string) { commit(label, name, "", -1, "first", 0, 8, "") },
	kmsg.OffsetFetch: func(label string) {
		group := F{"Group": name, "Topics": firstPartition}
		ask(label, key, merged(group, F{"Groups": []F{group}}))
	},
	kmsg.OffsetDelete: func(label string) {
		create(name)
		ask(label+", subscribed", key, merged(in(name, F{}), F{"Group": name}))
		ask(label, key, merged(in("first", F{}), F{"Group": name}))
	},
	kmsg.LeaveGroup: func(label string) {
		ask(label, key, F{"Group": name, "MemberID": "a", "Members": []F{{"MemberID": "a"}}})
	},
	kmsg.ListGroups: func(label string) {
		ask(label, key, F{})
		ask(label+", only empty", key, F{"StatesFilter": []string{"EMPTY"}})
		for _, groupType := range []string{"classic", "Consumer", "SHARE", "other"} {
			ask(label+", only "+groupType, key, F{"TypesFilter": []string{groupType}})
		}
	},
}

func joinAs(groupType string) func(string) {
	return func(label string) {
		// Before version 5 a classic member can't be static, and so would need two requests.
		if !strings.Contains(label, groupType) && (key != kmsg.JoinGroup || version >= 5) {
			groupTypes[groupType](label)
		}
	}
}

func asClassicMember(label string) {
	request := F{"Group": name, "MemberID": "a", "Generation": 1}
	if key == kmsg.SyncGroup {
		request["ProtocolType"], request["Protocol"] = "consumer", "range"
	}
	ask(label, key, request)
}

func byGroupName(label string) {
	ask(label, key, F{"Groups": []string{name}})
}

func groupResource(fields F) F {
	return F{"Resources": []F{merged(F{"ResourceType": "GROUP_CONFIG", "ResourceName": name}, fields)}}
}

func describeGroupConfigs(label string, configs ...string) []kmsg.DescribeConfigsResponseResourceConfig {
	response := ask(label, kmsg.DescribeConfigs, groupResource(F{"ConfigNames": configs}))
	return response.(*kmsg.DescribeConfigsResponse).Resources[0].Configs
}

// Kafka answers before the change takes effect.
func awaitGroupConfig(config, value string) {
	until(func() bool { return *describeGroupConfigs("", config)[0].Value == value })
}

func configureGroup(config, value string) {
	set := func(config, value string) {
		ask("", kmsg.IncrementalAlterConfigs, groupResource(F{"Configs": []F{{"Name": config, "Value": value}}}))
		awaitGroupConfig(config, value)
	}
	set(config, value)
	// Kafka describes a config before its coordinator has it, but publishes its changes one after the other.
	tell(func() { set("share.auto.offset.reset", "earliest") })
}

func groupConfigs() {
	const reset, limit = "share.auto.offset.reset", "share.delivery.count.limit"
	which := kmsg.IncrementalAlterConfigs
	if key == kmsg.AlterConfigs {
		which = key
	}
	alter := func(label string, changes ...F) {
		ask("group, "+label, which, groupResource(F{"Configs": changes}))
	}
	earliest, three := F{"Name": reset, "Value": "earliest"}, F{"Name": limit, "Value": "3"}
	describeGroupConfigs("group, defaults")
	describeGroupConfigs("group, no config", "no.such")
	ask("group, no name", kmsg.DescribeConfigs, groupResource(F{"ResourceName": ""}))
	ask("group, no name", which, groupResource(F{"ResourceName": "", "Configs": []F{earliest}}))
	ask("group, only checks", which, merged(groupResource(F{"Configs": []F{three}}), F{"ValidateOnly": true}))
	alter("no config", three, F{"Name": "no.such", "Value": "1"})
	alter("no value", F{"Name": limit})
	alter("twice", three, three)
	alter("plain", earliest)
	awaitGroupConfig(reset, "earliest")
	describeGroupConfigs("+group, set", reset, limit)
	alter("another", three)
	awaitGroupConfig(limit, "3")
	describeGroupConfigs("+group, another set", reset, limit)
	ask("+only configs", kmsg.ListGroups, F{})
	if key != kmsg.IncrementalAlterConfigs {
		return
	}
	alter("append", F{"Name": reset, "Op": "APPEND", "Value": "latest"})
	alter("delete", F{"Name": limit, "Op": "DELETE"})
	awaitGroupConfig(limit, "5")
	groupTypes["share"]("")()
	ask("", kmsg.DeleteGroups, F{"Groups": []string{name}})
	describeGroupConfigs("+group, deleted", reset, limit)
	if version == newest[key] {
		groupConfigValues()
	}
}

func groupConfigValues() {
	for config, values := range map[string]string{
		"consumer.session.timeout.ms":       "50000 100 3600000",
		"consumer.heartbeat.interval.ms":    "6000 10 50000",
		"share.session.timeout.ms":          "50000 100 3600000",
		"share.heartbeat.interval.ms":       "6000 10 50000",
		"share.record.lock.duration.ms":     "20000 100 3600000",
		"share.delivery.count.limit":        "2 10 1 100",
		"share.partition.max.record.locks":  "100 4000",
		"share.renew.acknowledge.enable":    "false TRUE",
		"share.isolation.level":             "read_committed read_uncommitted READ_COMMITTED",
		"share.auto.offset.reset":           "latest EARLIEST none by_duration:P1DT2H by_duration:-PT1H by_duration:1",
		"errors.deadletterqueue.topic.name": "dlq.jobs __jobs",
	} {
		for _, value := range append(strings.Fields(values), "", "other", "0", "-1", "3000000000") {
			request := groupResource(F{"Configs": []F{{"Name": config, "Value": value}}})
			ask(fmt.Sprintf("group, check %s=%s", config, value), key, merged(request, F{"ValidateOnly": true}))
		}
	}
}

func configResources() {
	const topic, broker, clientMetrics, group = 2, 4, 16, 32
	list := func(label string, types ...int) { ask(label, key, F{"ResourceTypes": types}) }
	create(name)
	groupTypes["consumer"]("")
	list("group without configs", group)
	configureGroup("share.auto.offset.reset", "earliest")
	list("all")
	list("groups", group)
	list("topics and brokers", topic, broker)
	list("client metrics", clientMetrics)
	list("unknown type", 3)
}
