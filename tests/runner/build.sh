# shellcheck shell=bash
# For tests/run: builds everything before the first test starts, and lists the tests.
#
# A list has one line for each test, with tabs between: lane, program, name, working directory, executable.
# Every cargo command selects the same features, so that no crate is compiled twice.

: "${scratch?}"

export RUNNER_RUSTC_WRAPPER=${RUSTC_WRAPPER:-} RUSTC_WRAPPER=$PWD/tests/runner/rustc

# Their dependencies take minutes to compile, or their tests need root.
complete_folders=(realfs/store tests/power_loss)
mapfile -t complete_packages < <(sed -sn '2s/^name = "\(.*\)"$/\1/p' "${complete_folders[@]/%//Cargo.toml}")
# These programs of sim/tests run brokers with planted bugs, and the simulator must find each.
planted_programs=(negative_controls stories)

build_quick_programs() {
    cargo test --locked --workspace "${complete_packages[@]/#/--exclude=}" --tests --no-run \
        --message-format json-render-diagnostics >"$scratch/quick.json"
    list_tests "" <"$scratch/quick.json"
}

build_other_programs() {
    cargo test --locked --workspace --tests --no-run --message-format json-render-diagnostics >"$scratch/all.json"
    grep -F "${complete_packages[@]/#/--regexp=#}" "$scratch/all.json" | list_tests ""
    tests/planted/run cargo test --locked --workspace --features plimsoll-sim/planted \
        "${planted_programs[@]/#/--test=}" --no-run --message-format json-render-diagnostics >"$scratch/planted.json"
    list_tests planted/ <"$scratch/planted.json"
}

# Whether any of these names, one on each line, may be that of a test in those other programs. They take minutes to
# build, which a misspelt name must not cost. So each part of the name must be in their sources.
is_in_other_programs() {
    local sources=("${complete_folders[@]}") program name parts part
    for program in "${planted_programs[@]}"; do sources+=(sim/tests/"$program"*); done
    while read -r name; do
        read -ra parts <<<"${name//::/ }"
        for part in "${parts[@]}"; do
            grep -rqF -- "$part" "${sources[@]}" || continue 2
        done
        if [ ${#parts[@]} != 0 ]; then return 0; fi
    done <<<"$1"
    return 1
}

build_injecting_broker() {
    cargo build --locked --workspace --example publish --features plimsoll/inject,plimsoll/store --bin plimsoll-inject
}

build_tools() {
    cargo build --locked --workspace --examples --bin consume-into-postgres --bin end-to-end-bridge --bin kill-loop \
        --bin scenario-worker
}

build_release() {
    cargo build --locked --release --bin plimsoll
    tests/instructions/run --build
}

# Reads cargo's messages, and asks each test program for its tests. $1 goes before the name of the program.
list_tests() {
    local directory program executable lane
    local fields='"manifest_path":"([^"]*)/Cargo.toml".*"name":"([^"]*)"'
    fields+='.*"test":true\},"features".*"executable":"([^"]*)"'
    while IFS=$'\t' read -r directory program executable; do
        # The core and the simulator do no I/O.
        case $directory in */core | */sim) lane=computing ;; *) lane=waiting ;; esac
        "$executable" --list --format terse </dev/null | sed -n 's/: test$//p' | while read -r name; do
            printf '%s\t%s\t%s\t%s\t%s\n' "$lane" "$1$program" "$name" "$directory" "$executable"
        done
    done < <(sed -nE "s#.*$fields.*#\1\t\2\t\3#p")
}

# The tests that are whole scripts. tests/runner/job has their commands.
list_scripts() {
    printf '%s\tscript\t%s\t.\t-\n' waiting end_to_end:: waiting kafka_clients:: waiting doc_tests:: \
        computing instructions::
}
