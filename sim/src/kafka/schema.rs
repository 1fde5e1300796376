//! The fields of Kafka's requests and responses, by the description of its protocol.
//!
//! A field is `name:type`. `name@3:type` exists from version 3 on, and `name@0-2:type` only in those versions. `*type` is an array, and
//! `[ … ]` an array of structures. A type that ends in `?` can be null. A number that ends in `-` is -1 if a request does not give it.
//! `{ … }` is one structure, and `{? … }` one that can be null. Only responses have them.
//! `tags` are the tagged fields at the end of a response, as bytes by their numbers. Without it there must be none.

use std::ops::RangeInclusive;
use std::sync::LazyLock;

/// A kind of request.
pub struct Api {
    /// As Kafka calls it.
    pub name: &'static str,
    /// Its number on the wire.
    pub key: i16,
    /// Those that the broker has to offer.
    pub versions: RangeInclusive<i16>,
    pub(super) flexible_from: i16,
    /// The fields after the header.
    pub request: Vec<Field>,
    pub(super) response: Vec<Field>,
}

/// One field of a Kafka request or response.
pub struct Field {
    /// Its key in the JSON that stands for a request or a response.
    pub name: &'static str,
    pub(super) versions: RangeInclusive<i16>,
    /// Its type as the table spells it.
    pub kind: &'static str,
    /// If it is a structure or an array of them: their fields.
    pub fields: Vec<Field>,
}

/// All requests that the broker serves.
pub static APIS: LazyLock<Vec<Api>> = LazyLock::new(|| {
    let api = |&(name, key, first, last, flexible_from, request, response): &ApiSchema| Api {
        name,
        key,
        versions: first..=last,
        flexible_from,
        request: fields(&mut request.split_whitespace()),
        response: fields(&mut response.split_whitespace()),
    };
    TABLE.iter().map(api).collect()
});

fn fields(words: &mut dyn Iterator<Item = &'static str>) -> Vec<Field> {
    let mut all = Vec::new();
    while let Some((head, kind)) = words.next().and_then(|word| word.split_once(':')) {
        let (name, versions) = head.split_once('@').unwrap_or((head, "0"));
        let (first, last) = versions.split_once('-').unwrap_or((versions, "99"));
        let versions = first.parse().expect("a version")..=last.parse().expect("a version");
        let fields = if kind.starts_with(['[', '{']) { fields(words) } else { Vec::new() };
        all.push(Field { name, versions, kind, fields });
    }
    all
}

/// The name, the key, the first, the last and the first flexible version, the request, and the response.
type ApiSchema = (&'static str, i16, i16, i16, i16, &'static str, &'static str);

const ALTERED: &str = "throttle:i32 resources:[ error:i16 message:str? kind:i8 name:str ]";
const ASSIGNED: &str = "throttle:i32 error:i16 message:str? member:str? epoch:i32 interval:i32
    assignment:{? topics:[ id:uuid partitions:*i32 ] }";

#[rustfmt::skip]
static TABLE: [ApiSchema; 58] = [
    ("Produce", 0, 0, 9, 9,
        "transaction@3:str? acks:i16- timeout:i32 topics:[ name:str partitions:[ index:i32 records:bytes ] ]",
        "topics:[ name:str partitions:[ index:i32 error:i16 offset:i64 time@2:i64 start@5:i64 errors@8:[ index:i32 message:str? ]
         message@8:str? ] ] throttle@1:i32"),
    ("Fetch", 1, 4, 13, 12,
        "replica:i32- wait:i32 min:i32 max:i32 isolation:i8 session@7:i32 session_epoch@7:i32- topics:[ name@0-12:str id@13:uuid
         partitions:[ index:i32 epoch@9:i32- offset:i64 last_epoch@12:i32- start@5:i64- max:i32 ] ]
         forgotten@7:[ name@0-12:str id@13:uuid partitions:*i32 ] rack@11:str",
        "throttle:i32 error@7:i16 session@7:i32 topics:[ name@0-12:str id@13:uuid partitions:[ index:i32 error:i16 end:i64 stable:i64
         start@5:i64 aborted:[ producer:i64 first:i64 ] replica@11:i32 records:bytes ] ]"),
    ("ListOffsets", 2, 0, 11, 6,
        "replica:i32- isolation@2:i8 topics:[ name:str partitions:[ index:i32 epoch@4:i32- time:i64 count@0-0:i32 ] ]
         timeout@10:i32",
        "throttle@2:i32 topics:[ name:str partitions:[ index:i32 error:i16 offsets@0-0:*i64 time@1:i64 offset@1:i64
         epoch@4:i32 ] ]"),
    ("Metadata", 3, 0, 12, 9,
        "topics:[ id@10:uuid name:str ] creates@4:i8 of_cluster@8-10:i8 of_topics@8:i8",
        "throttle@3:i32 brokers:[ node:i32 host:str port:i32 rack@1:str? ] cluster@2:str? controller@1:i32 topics:[ error:i16 name:str?
         id@10:uuid internal@1:i8 partitions:[ error:i16 index:i32 leader:i32 epoch@7:i32 replicas:*i32 in_sync:*i32 offline@5:*i32 ]
         operations@8:i32 ] operations@8-10:i32"),
    ("OffsetCommit", 8, 2, 9, 8,
        "group:str generation:i32- member:str instance@7:str? retention@2-4:i64- topics:[ name:str
         partitions:[ index:i32 offset:i64 epoch@6:i32- metadata:str? ] ]",
        "throttle@3:i32 topics:[ name:str partitions:[ index:i32 error:i16 ] ]"),
    ("OffsetFetch", 9, 1, 9, 6,
        "group@0-7:str topics@0-7:[ name:str partitions:*i32 ]
         groups@8:[ group:str member@9:str? epoch@9:i32- topics:[ name:str partitions:*i32 ] ] stable@7:i8",
        "throttle@3:i32 topics@0-7:[ name:str partitions:[ index:i32 offset:i64 epoch@5:i32 metadata:str? error:i16 ] ] error@2-7:i16
         groups@8:[ group:str topics:[ name:str partitions:[ index:i32 offset:i64 epoch:i32 metadata:str? error:i16 ] ] error:i16 ]"),
    ("FindCoordinator", 10, 0, 4, 3,
        "key@0-3:str kind@1:i8 keys@4:*str",
        "throttle@1:i32 error@0-3:i16 message@1-3:str? node@0-3:i32 host@0-3:str port@0-3:i32
         coordinators@4:[ key:str node:i32 host:str port:i32 error:i16 message:str? ]"),
    ("JoinGroup", 11, 0, 9, 6,
        "group:str session:i32 rebalance@1:i32 member:str instance@5:str? kind:str protocols:[ name:str metadata:bytes ]
         reason@8:str?",
        "throttle@2:i32 error:i16 generation:i32 kind@7:str? protocol@0-6:str protocol@7:str? leader:str skip@9:i8
         member:str members:[ member:str instance@5:str? metadata:bytes ]"),
    ("Heartbeat", 12, 0, 4, 4, "group:str generation:i32 member:str instance@3:str?", "throttle@1:i32 error:i16"),
    ("LeaveGroup", 13, 0, 4, 4,
        "group:str member@0-2:str members@3:[ member:str instance:str? ]",
        "throttle@1:i32 error:i16 members@3:[ member:str instance:str? error:i16 ]"),
    ("SyncGroup", 14, 0, 5, 4,
        "group:str generation:i32 member:str instance@3:str? kind@5:str? protocol@5:str? assignments:[ member:str assignment:bytes ]",
        "throttle@1:i32 error:i16 kind@5:str? protocol@5:str? assignment:bytes"),
    ("DescribeGroups", 15, 0, 5, 5,
        "groups:*str operations@3:i8",
        "throttle@1:i32 groups:[ error:i16 group:str state:str kind:str protocol:str
         members:[ member:str instance@4:str? client:str host:str metadata:bytes assignment:bytes ] operations@3:i32 ]"),
    ("ListGroups", 16, 0, 5, 3,
        "states@4:*str types@5:*str", "throttle@1:i32 error:i16 groups:[ group:str kind:str state@4:str type@5:str ]"),
    ("SaslHandshake", 17, 0, 1, 99, "mechanism:str", "error:i16 mechanisms:*str"),
    ("ApiVersions", 18, 0, 4, 3, "software@3:str version@3:str",
        "error:i16 apis:[ key:i16 first:i16 last:i16 ] throttle@1:i32 features@3:tags"),
    ("CreateTopics", 19, 2, 7, 5,
        "topics:[ name:str count:i32- replicas:i16- assignments:[ index:i32 nodes:*i32 ] configs:[ config:str value:str? ] ] timeout:i32
         checks:i8",
        "throttle:i32 topics:[ name:str id@7:uuid error:i16 message:str? count@5:i32 replicas@5:i16
         configs@5:[ config:str value:str? read_only:i8 source:i8 secret:i8 ] ]"),
    ("DeleteTopics", 20, 1, 6, 4,
        "topics@6:[ name:str? id:uuid ] names@0-5:*str timeout:i32",
        "throttle:i32 topics:[ name@0-5:str name@6:str? id@6:uuid error:i16 message@5:str? ]"),
    ("DeleteRecords", 21, 0, 2, 2,
        "topics:[ name:str partitions:[ index:i32 offset:i64 ] ] timeout:i32",
        "throttle:i32 topics:[ name:str partitions:[ index:i32 start:i64 error:i16 ] ]"),
    ("InitProducerId", 22, 0, 4, 2,
        "transaction:str? timeout:i32 producer@3:i64- epoch@3:i16-", "throttle:i32 error:i16 producer:i64 epoch:i16"),
    ("OffsetForLeaderEpoch", 23, 2, 4, 4,
        "replica@3:i32- topics:[ name:str partitions:[ index:i32 epoch:i32- sought:i32 ] ]",
        "throttle:i32 topics:[ name:str partitions:[ error:i16 index:i32 epoch:i32 end:i64 ] ]"),
    ("AddPartitionsToTxn", 24, 0, 3, 3,
        "transaction:str producer:i64 epoch:i16 topics:[ name:str partitions:*i32 ]",
        "throttle:i32 topics:[ name:str partitions:[ index:i32 error:i16 ] ]"),
    ("AddOffsetsToTxn", 25, 0, 3, 3, "transaction:str producer:i64 epoch:i16 group:str", "throttle:i32 error:i16"),
    ("EndTxn", 26, 0, 3, 3, "transaction:str producer:i64 epoch:i16 commit:i8", "throttle:i32 error:i16"),
    ("WriteTxnMarkers", 27, 1, 1, 1,
        "markers:[ producer:i64 epoch:i16 commit:i8 topics:[ name:str partitions:*i32 ] coordinator_epoch:i32 ]",
        "markers:[ producer:i64 topics:[ name:str partitions:[ index:i32 error:i16 ] ] ]"),
    ("TxnOffsetCommit", 28, 0, 3, 3,
        "transaction:str group:str producer:i64 epoch:i16 generation@3:i32- member@3:str instance@3:str?
         topics:[ name:str partitions:[ index:i32 offset:i64 epoch@2:i32- metadata:str? ] ]",
        "throttle:i32 topics:[ name:str partitions:[ index:i32 error:i16 ] ]"),
    ("DescribeAcls", 29, 1, 3, 2,
        "kind:i8 name:str? pattern:i8 principal:str? host:str? operation:i8 permission:i8",
        "throttle:i32 error:i16 message:str? resources:[ kind:i8 name:str pattern:i8
         acls:[ principal:str host:str operation:i8 permission:i8 ] ]"),
    ("CreateAcls", 30, 1, 3, 2,
        "acls:[ kind:i8 name:str pattern:i8 principal:str host:str operation:i8 permission:i8 ]",
        "throttle:i32 results:[ error:i16 message:str? ]"),
    ("DeleteAcls", 31, 1, 3, 2,
        "acls:[ kind:i8 name:str? pattern:i8 principal:str? host:str? operation:i8 permission:i8 ]",
        "throttle:i32 results:[ error:i16 message:str? acls:[ error:i16 message:str? kind:i8 name:str pattern:i8
         principal:str host:str operation:i8 permission:i8 ] ]"),
    ("DescribeConfigs", 32, 1, 4, 4,
        "resources:[ kind:i8 name:str keys:*str ] synonyms:i8 documentation@3:i8",
        "throttle:i32 resources:[ error:i16 message:str? kind:i8 name:str configs:[ config:str value:str? read_only:i8 source:i8 secret:i8
         synonyms:[ config:str value:str? source:i8 ] kind@3:i8 documentation@3:str? ] ]"),
    ("AlterConfigs", 33, 0, 2, 2, "resources:[ kind:i8 name:str configs:[ config:str value:str? ] ] checks:i8", ALTERED),
    ("DescribeLogDirs", 35, 1, 2, 2,
        "topics:[ name:str partitions:*i32 ]",
        "throttle:i32 dirs:[ error:i16 dir:str topics:[ name:str partitions:[ index:i32 size:i64 lag:i64 future:i8 ] ] ]"),
    ("SaslAuthenticate", 36, 0, 2, 2, "secret:bytes", "error:i16 message:str? secret:bytes lifetime@1:i64"),
    ("CreatePartitions", 37, 0, 3, 2,
        "topics:[ name:str count:i32 assignments:[ nodes:*i32 ] ] timeout:i32 checks:i8",
        "throttle:i32 topics:[ name:str error:i16 message:str? ]"),
    ("DeleteGroups", 42, 0, 2, 2, "groups:*str", "throttle:i32 groups:[ group:str error:i16 ]"),
    ("ElectLeaders", 43, 0, 2, 2, "kind@1:i8 topics:[ name:str partitions:*i32 ] timeout:i32",
        "throttle:i32 error@1:i16 topics:[ name:str partitions:[ index:i32 error:i16 message:str? ] ]"),
    ("IncrementalAlterConfigs", 44, 0, 1, 1,
        "resources:[ kind:i8 name:str configs:[ config:str operation:i8 value:str? ] ] checks:i8", ALTERED),
    ("AlterPartitionReassignments", 45, 0, 1, 0,
        "timeout:i32 changes_factor@1:i8 topics:[ name:str partitions:[ index:i32 nodes:*i32 ] ]",
        "throttle:i32 changes_factor@1:i8 error:i16 message:str?
         topics:[ name:str partitions:[ index:i32 error:i16 message:str? ] ]"),
    ("ListPartitionReassignments", 46, 0, 0, 0, "timeout:i32 topics:[ name:str partitions:*i32 ]",
        "throttle:i32 error:i16 message:str?
         topics:[ name:str partitions:[ index:i32 nodes:*i32 adding:*i32 removing:*i32 ] ]"),
    ("OffsetDelete", 47, 0, 0, 99,
        "group:str topics:[ name:str partitions:[ index:i32 ] ]",
        "error:i16 throttle:i32 topics:[ name:str partitions:[ index:i32 error:i16 ] ]"),
    ("DescribeClientQuotas", 48, 0, 1, 1, "components:[ entity:str matching:i8 name:str? ] strict:i8",
        "throttle:i32 error:i16 message:str?
         entries:[ entities:[ entity:str name:str? ] values:[ key:str bits:i64 ] ]"),
    ("AlterClientQuotas", 49, 0, 1, 1,
        "entries:[ entities:[ entity:str name:str? ] changes:[ key:str bits:i64 removes:i8 ] ] checks:i8",
        "throttle:i32 entries:[ error:i16 message:str? entities:[ entity:str name:str? ] ]"),
    ("DescribeUserScramCredentials", 50, 0, 0, 0, "users:[? user:str ]",
        "throttle:i32 error:i16 message:str?
         results:[ user:str error:i16 message:str? credentials:[ mechanism:i8 iterations:i32 ] ]"),
    ("AlterUserScramCredentials", 51, 0, 0, 0,
        "deletions:[ user:str mechanism:i8 ]
         upsertions:[ user:str mechanism:i8 iterations:i32 salt:bytes salted:bytes ]",
        "throttle:i32 results:[ user:str error:i16 message:str? ]"),
    ("DescribeQuorum", 55, 0, 2, 0, "topics:[ name:str partitions:[ index:i32 ] ]",
        "error:i16 message@2:str? topics:[ name:str partitions:[ index:i32 error:i16 message@2:str? leader:i32 epoch:i32
         end:i64 voters:[ node:i32 directory@2:uuid end:i64 fetched@1:i64 caught_up@1:i64 ]
         observers:[ node:i32 directory@2:uuid end:i64 fetched@1:i64 caught_up@1:i64 ] ] ]
         nodes@2:[ node:i32 listeners:[ name:str host:str port:i16 ] ]"),
    ("DescribeCluster", 60, 0, 2, 0,
        "operations:i8 endpoint@1:i8 fenced@2:i8",
        "throttle:i32 error:i16 message:str? endpoint@1:i8 cluster:str controller:i32
         brokers:[ node:i32 host:str port:i32 rack:str? fenced@2:i8 ] operations:i32"),
    ("DescribeProducers", 61, 0, 0, 0,
        "topics:[ name:str partitions:*i32 ]",
        "throttle:i32 topics:[ name:str partitions:[ index:i32 error:i16 message:str?
         producers:[ producer:i64 epoch:i32 sequence:i32 time:i64 coordinator_epoch:i32 first:i64 ] ] ]"),
    ("DescribeTransactions", 65, 0, 0, 0,
        "transactions:*str",
        "throttle:i32 transactions:[ error:i16 transaction:str state:str timeout:i32 began:i64 producer:i64 epoch:i16
         topics:[ name:str partitions:*i32 ] ]"),
    ("ListTransactions", 66, 0, 1, 0,
        "states:*str producers:*i64 duration@1:i64-",
        "throttle:i32 error:i16 unknown_states:*str transactions:[ transaction:str producer:i64 state:str ]"),
    ("ConsumerGroupHeartbeat", 68, 0, 1, 0,
        "group:str member:str epoch:i32 instance:str? rack:str? rebalance:i32- names:*str? pattern@1:str? assignor:str?
         topics:[? id:uuid partitions:*i32 ]",
        ASSIGNED),
    ("ConsumerGroupDescribe", 69, 0, 1, 0,
        "groups:*str operations:i8",
        "throttle:i32 groups:[ error:i16 message:str? group:str state:str epoch:i32 assignment_epoch:i32 assignor:str
         members:[ member:str instance:str? rack:str? epoch:i32 client:str host:str names:*str pattern:str?
         assignment:{ topics:[ id:uuid name:str partitions:*i32 ] }
         target:{ topics:[ id:uuid name:str partitions:*i32 ] } type@1:i8 ] operations:i32 ]"),
    ("ListConfigResources", 74, 0, 1, 0, "kinds@1:*i8", "throttle:i32 error:i16 resources:[ name:str kind@1:i8 ]"),
    ("ShareGroupHeartbeat", 76, 1, 1, 0, "group:str member:str epoch:i32 rack:str? names:*str?", ASSIGNED),
    ("ShareGroupDescribe", 77, 1, 1, 0,
        "groups:*str operations:i8",
        "throttle:i32 groups:[ error:i16 message:str? group:str state:str epoch:i32 assignment_epoch:i32 assignor:str
         members:[ member:str rack:str? epoch:i32 client:str host:str names:*str
         assignment:{ topics:[ id:uuid name:str partitions:*i32 ] } ] operations:i32 ]"),
    ("ShareFetch", 78, 1, 2, 0,
        "group:str? member:str? epoch:i32 wait:i32 min:i32 max:i32 max_records:i32 batch:i32 mode@2:i8 renews@2:i8
         topics:[ id:uuid partitions:[ index:i32 acknowledgements:[ first:i64 last:i64 types:*i8 ] ] ]
         forgotten:[ id:uuid partitions:*i32 ]",
        "throttle:i32 error:i16 message:str? lease:i32 topics:[ id:uuid partitions:[ index:i32 error:i16 message:str?
         acknowledge_error:i16 acknowledge_message:str? leader:{ node:i32 epoch:i32 } records:bytes
         acquired:[ first:i64 last:i64 deliveries:i16 ] ] ] brokers:[ node:i32 host:str port:i32 rack:str? ]"),
    ("ShareAcknowledge", 79, 1, 2, 0,
        "group:str? member:str? epoch:i32 renews@2:i8
         topics:[ id:uuid partitions:[ index:i32 acknowledgements:[ first:i64 last:i64 types:*i8 ] ] ]",
        "throttle:i32 error:i16 message:str? lease@2:i32 topics:[ id:uuid partitions:[ index:i32 error:i16 message:str?
         leader:{ node:i32 epoch:i32 } ] ] brokers:[ node:i32 host:str port:i32 rack:str? ]"),
    ("DescribeShareGroupOffsets", 90, 0, 1, 0,
        "groups:[ group:str topics:[? name:str partitions:*i32 ] ]",
        "throttle:i32 groups:[ group:str topics:[ name:str id:uuid
         partitions:[ index:i32 offset:i64 epoch:i32 lag@1:i64 error:i16 message:str? ] ] error:i16 message:str? ]"),
    ("AlterShareGroupOffsets", 91, 0, 0, 0,
        "group:str topics:[ name:str partitions:[ index:i32 offset:i64 ] ]",
        "throttle:i32 error:i16 message:str?
         topics:[ name:str id:uuid partitions:[ index:i32 error:i16 message:str? ] ]"),
    ("DeleteShareGroupOffsets", 92, 0, 0, 0,
        "group:str topics:[ name:str ]",
        "throttle:i32 error:i16 message:str? topics:[ name:str id:uuid error:i16 message:str? ]"),
];
