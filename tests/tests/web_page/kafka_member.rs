//! The only member of a Kafka group, written with the oldest version of each request.

use plimsoll_tests::broker::PATIENCE;
use std::io::{Read, Write};
use std::net::TcpStream;

const OFFSET_COMMIT: (i16, i16) = (8, 2);
const JOIN_GROUP: (i16, i16) = (11, 0);
const LEAVE_GROUP: (i16, i16) = (13, 0);
const SYNC_GROUP: (i16, i16) = (14, 0);
/// So long that it needs no heartbeat.
const SESSION_MS: usize = 300_000;

/// The fields are encoded.
pub(super) struct KafkaMember {
    stream: TcpStream,
    group: Vec<u8>,
    generation: Vec<u8>,
    id: Vec<u8>,
}

impl KafkaMember {
    /// Joins, and assigns itself the first `partitions` of the topic.
    pub(super) fn join(address: &str, client: &str, group: &str, topic: &str, partitions: usize) -> KafkaMember {
        let mut stream = TcpStream::connect(address).unwrap();
        stream.set_read_timeout(Some(PATIENCE)).unwrap();
        let (group, version) = (string(group), vec![0, 0]);
        let subscription = bytes(&[version.clone(), int(1), string(topic), int(0)].concat());
        let protocols = [string("consumer"), int(1), string("range"), subscription].concat();
        let joined = ask(&mut stream, JOIN_GROUP, client, &[&group, &int(SESSION_MS), &string(""), &protocols]);
        assert_eq!(joined[..2], [0, 0]);
        let (generation, leader) = (joined[2..6].to_vec(), &joined[6 + string("range").len()..]);
        let id = leader[..2 + usize::from(u16::from_be_bytes([leader[0], leader[1]]))].to_vec();

        let indexes = (0..partitions).flat_map(int).collect();
        let assignment = bytes(&[version, int(1), string(topic), int(partitions), indexes, int(0)].concat());
        let synced = ask(&mut stream, SYNC_GROUP, client, &[&group, &generation, &id, &int(1), &id, &assignment]);
        assert_eq!(synced[..2], [0, 0]);
        KafkaMember { stream, group, generation, id }
    }

    pub(super) fn commit(&mut self, topic: &str, partition: usize, offset: u64) {
        let commit = [int(1), string(topic), int(1), int(partition), offset.to_be_bytes().into(), string("")].concat();
        let retention = (-1_i64).to_be_bytes();
        let fields: [&[u8]; 5] = [&self.group, &self.generation, &self.id, &retention, &commit];
        assert!(ask(&mut self.stream, OFFSET_COMMIT, "", &fields).ends_with(&[0, 0]));
    }

    pub(super) fn leave(mut self) {
        assert_eq!(ask(&mut self.stream, LEAVE_GROUP, "", &[&self.group, &self.id]), [0, 0]);
    }
}

/// Returns the reply without its correlation id.
pub(super) fn ask(stream: &mut TcpStream, (key, version): (i16, i16), client: &str, fields: &[&[u8]]) -> Vec<u8> {
    let request = [key.to_be_bytes().into(), version.to_be_bytes().into(), int(1), string(client), fields.concat()];
    stream.write_all(&bytes(&request.concat())).unwrap();
    let mut length = [0; 4];
    stream.read_exact(&mut length).unwrap();
    let mut reply = vec![0; u32::from_be_bytes(length) as usize];
    stream.read_exact(&mut reply).unwrap();
    reply.split_off(4)
}

pub(super) fn int(number: usize) -> Vec<u8> {
    i32::try_from(number).unwrap().to_be_bytes().into()
}

pub(super) fn string(text: &str) -> Vec<u8> {
    [&i16::try_from(text.len()).unwrap().to_be_bytes(), text.as_bytes()].concat()
}

pub(super) fn bytes(content: &[u8]) -> Vec<u8> {
    [&int(content.len()), content].concat()
}
