//! The four compressions of Kafka's batches: what other encoders make, what is changed at random, and what unpacks beyond the limit
//! (P13).

use crate::common::{plain, reports};
use crate::fuzz_kafka::{furnished, mutate};
use crate::kafka_admission::fetched;
use crate::kafka_client::{Kafka, only_partition, produce, result};
use crate::seeded;
use plimsoll_core::config::Config;
use plimsoll_sim::kafka::codes::*;
use plimsoll_sim::kafka::records::{self, ANYBODY, Record};

const T: (&str, u32) = ("t", 0);
const GZIP: i16 = 1;
const SNAPPY: i16 = 2;
const LZ4: i16 = 3;
const ZSTD: i16 = 4;

/// One record, packed by the libraries zlib, snappy, lz4 and zstd.
const VECTORS: [(i16, &str); 8] = [
    // With a name, and in two members.
    (GZIP, "1f8b08080000000002ff6e616d6500ebe362e063606ce04a54c8c94f57c82c560033ac1546f9a37c7af219008cb6b4e489020000"),
    (
        GZIP,
        "1f8b0800000000000203ebe362e063606ce04a54c8c94f57c82c560033ac15a8c80700238f001f630000001f8b0800000000000203cbc94fb7564854c8c94f\
            57c82c863046f9a37c543e030082e8225926020000",
    ),
    // Raw, and in the framing of snappy-java.
    (
        SNAPPY,
        "8905408e0a000e0001800a61206c6f67206973200509003b0907fe1000fe1000fe1000fe1000fe1000fe1000fe1000fe1000fe1000aa10000000",
    ),
    (
        SNAPPY,
        "82534e415050590000000001000000010000001e63408e0a000e0001800a61206c6f67206973200509003b0907fe100009100000002fa604306c6f673b20\
              61206c6f672069730909fe1000fe1000fe1000fe1000fe1000fe1000fe1000fe10004610000000",
    ),
    // Without, and with size and checksums.
    (LZ4, "04224d1860408225000000f1028e0a000e0001800a61206c6f67206973200900123b07000f1000ffff56506f673b200000000000"),
    (
        LZ4,
        "04224d187c408902000000000000b825000000f1028e0a000e0001800a61206c6f67206973200900123b07000f1000ffff56506f673b2000a663a08e00000000\
           7ae26d50",
    ),
    // With size and checksum, and as a stream that asks for a window of 128 MiB.
    (ZSTD, "28b52ffd648901f50000a08e0a000e0001800a61206c6f67206973203b200002006d6616ceb62c01ee2b1924"),
    (ZSTD, "28b52ffd0088f50000a08e0a000e0001800a61206c6f67206973203b200002006d6616ceb62c01"),
];

fn unhex(text: &str) -> Vec<u8> {
    (0..text.len()).step_by(2).map(|at| u8::from_str_radix(&text[at..at + 2], 16).unwrap()).collect()
}

pub(crate) fn pack(compression: i16, plain: &[u8]) -> Vec<u8> {
    match compression {
        SNAPPY => {
            let mut packed = snappy_length(plain.len());
            plain.chunks(256).for_each(|it| packed.extend([&[60 << 2, (it.len() - 1) as u8], it].concat()));
            packed
        }
        _ => plimsoll_sim::kafka::compression::compress(compression, plain),
    }
}

/// Always four bytes.
fn snappy_length(length: usize) -> Vec<u8> {
    (0..4).map(|at| (length >> (7 * at)) as u8 & 127 | if at < 3 { 128 } else { 0 }).collect()
}

fn lz4_block(plain: &[u8]) -> Vec<u8> {
    let mut block = vec![0; lz4_flex::block::get_maximum_output_size(plain.len())];
    let length = lz4_flex::block::compress_into(plain, &mut block).unwrap();
    block[..length].to_vec()
}

fn lz4_frame(blocks: impl Iterator<Item = Vec<u8>>) -> Vec<u8> {
    let blocks = blocks.flat_map(|block| [&(block.len() as u32).to_le_bytes()[..], &block].concat());
    [0x04, 0x22, 0x4d, 0x18, 0x60, 0x40, 0x82].into_iter().chain(blocks).chain([0; 4]).collect()
}

fn batch(compression: i16, packed: &[u8]) -> Vec<u8> {
    records::seal(ANYBODY, compression, 1, packed)
}

#[test]
fn what_the_usual_libraries_pack_is_unpacked_and_no_part_of_it() {
    let expected = Record { time: 7, value: Some(b"a log is a log; ".repeat(40)), ..Record::default() };
    let mut k = furnished();
    for (offset, (compression, packed)) in (0..).zip(VECTORS.map(|(compression, text)| (compression, unhex(text)))) {
        for length in 0..packed.len() {
            let result = k.produce(T, &batch(compression, &packed[..length]));
            assert!(matches!(result, Err(CORRUPT_MESSAGE | INVALID_RECORD)), "{offset} {length}: {result:?}");
        }
        assert_eq!(k.produce(T, &batch(compression, &packed)), Ok(offset));
        assert_eq!(k.read(T, offset), [(offset, expected.clone())]);
        let has_two_members = offset == 1;
        assert_eq!(records::codecs(&fetched(&mut k, offset)), [if has_two_members { 0 } else { compression }]);
    }
}

#[test]
fn bytes_that_the_decoder_of_a_consumer_could_refuse_are_stored_plain() {
    let mut k = furnished();
    for (vector, right, wrong, what) in [
        (0, "1f8b0808", "1f8b0888", "a reserved flag"),
        (0, "08080000000002ff6e616d6500", "080a0000000002ff6e616d65000894", "a checksum of the header"),
        (3, "590000000001", "590000000002", "the version"),
        (4, "604082", "4040c0", "linked blocks"),
        (4, "604082", "60408200000080", "an empty block"),
        (4, "604082", "6040820000000004224d18604082", "two frames"),
        (7, "fd0088", "fd0888", "a reserved flag"),
        (7, "fd0088", "fd0090", "a window of 256 MiB"),
        (7, "fd0088", "fd008801000028b52ffd0088", "two frames"),
    ] {
        let (compression, text) = VECTORS[vector];
        let offset = k.produce(T, &batch(compression, &unhex(&text.replace(right, wrong)))).expect(what);
        assert_eq!(records::codecs(&fetched(&mut k, offset)), [0], "{vector}: {what}");
    }
}

#[test]
fn a_wrong_checksum_or_size_of_the_codec_and_bytes_after_its_end_are_refused() {
    let mut k = furnished();
    for (vector, right, wrong, what) in [
        (0, "8cb6b4e4", "8cb6b4e5", "the checksum"),
        (0, "89020000", "88020000", "the size"),
        (4, "604082", "604083", "the checksum of the header"),
        (5, "a663a08e", "a663a08f", "the checksum of a block"),
        (5, "7ae26d50", "7ae26d51", "the checksum"),
        (6, "ee2b1924", "ee2b1925", "the checksum"),
        (6, "648901", "648a01", "the size"),
        (0, "08080000000002ff6e616d6500", "080a0000000002ff6e616d65000000", "the checksum of the header"),
        (1, "82e82259", "82e82258", "the checksum of the second member"),
        (4, "604082", "7c408902000000000000b800000000055dcc0204224d18604082", "the size of an empty frame"),
    ] {
        let (compression, text) = VECTORS[vector];
        let result = k.produce(T, &batch(compression, &unhex(&text.replace(right, wrong))));
        assert_eq!(result, Err(CORRUPT_MESSAGE), "{vector}: {what}");
    }
    for (compression, text) in VECTORS {
        for rest in ["00", "0000000000000000000000", "ffffffffffffffffffffff"] {
            let result = k.produce(T, &batch(compression, &unhex(&format!("{text}{rest}"))));
            assert_eq!(result, Err(CORRUPT_MESSAGE), "{text} {rest}");
        }
    }
    assert!(k.offsets(T).is_empty());
}

#[test]
fn a_record_of_many_steps_comes_back() {
    let value = (0..300_000_u32).map(|at| (at % 251 + at / 7919) as u8).collect();
    let (mut k, record) = (furnished(), [Record { value: Some(value), ..Record::default() }]);
    for (offset, compression) in (0..).zip(GZIP..=ZSTD) {
        assert_eq!(k.produce(T, &batch(compression, &pack(compression, &records::encode(&record)))), Ok(offset));
        assert!(k.read(T, offset) == [(offset, record[0].clone())], "{compression}");
    }
}

/// `cargo bolero test -p plimsoll-sim kafka_compression::round_trips_and_changes` runs the fuzzer.
#[test]
fn round_trips_and_changes() {
    seeded::check!(40).with_type::<(Vec<u8>, u8, Vec<(u16, u8)>)>().for_each(|(bytes, times, changes)| {
        let (mut k, record) =
            (furnished(), [Record { value: Some(bytes.repeat(usize::from(*times))), ..Record::default() }]);
        let own = (GZIP..=ZSTD).map(|compression| (compression, pack(compression, &records::encode(&record))));
        let mut all: Vec<(i16, Vec<u8>)> = own.collect();
        for (offset, (compression, packed)) in (0..).zip(&all) {
            assert_eq!(k.produce(T, &batch(*compression, packed)), Ok(offset));
            assert_eq!(k.read(T, offset), [(offset, record[0].clone())]);
        }
        all.extend(VECTORS.map(|(compression, text)| (compression, unhex(text))));
        let mut stored = 4;
        for ((compression, packed), changes) in all.iter().flat_map(|it| changes.chunks(2).map(move |pair| (it, pair)))
        {
            let mut packed = packed.clone();
            mutate(&mut packed, changes);
            match k.produce(T, &batch(*compression, &packed)) {
                Ok(offset) => assert_eq!(offset, std::mem::replace(&mut stored, offset + 1)),
                Err(error) => assert!([CORRUPT_MESSAGE, INVALID_RECORD, MESSAGE_TOO_LARGE].contains(&error), "{error}"),
            }
        }
        assert_eq!(k.offsets(T).len() as i64, stored);
    });
}

/// Each unpacks to at least 32 MiB of zeros.
fn bombs() -> Vec<(i16, Vec<u8>)> {
    // One zero, and copies of 64 bytes from one byte before.
    let block = [snappy_length(1 + (64 << 14)), vec![0, 0], [0xfe, 1, 0].repeat(1 << 14)].concat();
    let snappy = [&(block.len() as u32).to_be_bytes()[..], &block].concat().repeat(32);
    // Blocks that repeat one byte for 128 KiB.
    let zstd =
        |window: u8| [&[0x28, 0xb5, 0x2f, 0xfd, 0, window][..], &[2, 0, 0x10, 0].repeat(8192), &[1, 0, 0]].concat();
    vec![
        (GZIP, pack(GZIP, &vec![0; 1 << 20]).repeat(32)),
        (SNAPPY, [&b"\x82SNAPPY\0\0\0\0\x01\0\0\0\x01"[..], &snappy].concat()),
        (LZ4, lz4_frame(std::iter::repeat_n(lz4_block(&vec![0; 64 << 10]), 512))),
        (ZSTD, zstd(7 << 3)),
        (ZSTD, zstd(12 << 3)),
        (ZSTD, zstd(17 << 3)),
    ]
}

/// Another client sends one PING after the other while the broker works on a bomb. Returns how many were answered meanwhile.
fn pongs_during(k: &mut Kafka, (compression, packed): &(i16, Vec<u8>)) -> (usize, Option<Result<i64, i64>>) {
    let (quiet, mut pongs) = (k.h.connect(), 0);
    k.client = k.h.connect();
    k.h.post(k.client, &produce(T, &batch(*compression, packed)));
    k.h.post(quiet, b"PING\n");
    while k.h.step() && k.h.is_connected(k.client) {
        if let [response] = &k.responses(k.client)[..] {
            return (pongs, Some(result(&only_partition(response))));
        }
        if k.h.replies(quiet) == "PONG\n" {
            pongs += 1;
            k.h.post(quiet, b"PING\n");
        }
    }
    assert!(k.h.is_connected(quiet));
    (pongs, None)
}

#[test]
fn p13_a_batch_that_unpacks_beyond_the_limit_is_refused_and_delays_nobody() {
    // Clients may take a quarter of the memory.
    let [mut roomy, mut tight] =
        [128 << 20, 16 << 20].map(|memory_bytes| Kafka::new(Config { memory_bytes, ..plain() }));
    for k in [&mut roomy, &mut tight] {
        k.expect("CREATE @t", "CREATED t");
    }
    for (before, bomb) in bombs().iter().enumerate() {
        let (pongs, result) = pongs_during(&mut roomy, bomb);
        assert_eq!(result, Some(Err(MESSAGE_TOO_LARGE)), "{before}");
        assert!((8..1000).contains(&pongs), "{before}: {pongs}");
        let (fewer, result) = pongs_during(&mut tight, bomb);
        assert_eq!(result, Some(Err(MESSAGE_TOO_LARGE)), "{before}");
        assert!(fewer < pongs, "{before}: it is refused at its share, and not after {fewer}");
    }
    assert!(reports(&tight.h, "CLIENT_OVER_MEMORY").is_empty());
    roomy.expect("READ @t 0 1", "END 0");
}

#[test]
fn p22_a_batch_is_stored_or_refused_whatever_memory_it_takes_to_unpack() {
    let mut k = Kafka::new(Config { memory_bytes: 8 << 20, ..plain() });
    k.expect("CREATE @t", "CREATED t");
    let record = Record { value: Some(vec![b'x'; 10_000]), ..Record::default() };
    for compression in GZIP..=ZSTD {
        let mut results = Vec::new();
        for count in [10, 70, 100, 150, 190, 210, 600] {
            let plain = records::encode(&vec![record.clone(); count]);
            let packed = plimsoll_sim::kafka::compression::compress(compression, &plain);
            results.push(k.produce(T, &records::seal(ANYBODY, compression, count as i32, &packed)).err());
        }
        results.dedup();
        assert_eq!(results, [None, Some(MESSAGE_TOO_LARGE)], "{compression}");
    }
}
