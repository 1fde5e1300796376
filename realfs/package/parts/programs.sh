# shellcheck shell=bash disable=SC2154
# Compiles the program for other systems than this one, and collects what must accompany it.

native_architecture() {
    case $(uname -m) in
        x86_64) echo amd64 ;;
        aarch64) echo arm64 ;;
        *) uname -m ;;
    esac
}

processor_of() {
    case $1 in
        amd64) echo x86_64 ;;
        arm64) echo aarch64 ;;
    esac
}

# Zig is the C compiler and linker for every target, so no cross toolchain is needed. The tools go under target/.
install_tools() {
    local tools=$target/package-tools
    if ! cmp -s "$here/requirements.txt" "$tools/requirements.txt"; then
        python3 -m venv --clear "$tools"
        "$tools/bin/pip" install -q --disable-pip-version-check -r "$here/requirements.txt" >&2
        cp "$here/requirements.txt" "$tools"
    fi
    PATH=$tools/bin:$PATH
}

# compile LIBRARY:ARCHITECTURE..., such as musl:arm64. One run of cargo for all keeps the processors busy.
compile() {
    local wanted triple targets=()
    install_tools
    for wanted in "$@"; do
        triple=$(processor_of "${wanted#*:}")-unknown-linux-${wanted%:*}
        rustup target list --installed | grep -qx "$triple" || rustup target add "$triple" >&2
        # The oldest glibc that the Debian packages ask for is that of Debian 10.
        targets+=(--target "${triple/%gnu/gnu.2.28}")
    done
    CARGO_PROFILE_DIST_STRIP=symbols cargo-zigbuild zigbuild --locked --profile dist --features plimsoll/store \
        --bin plimsoll "${targets[@]}" >&2
}

# program_of LIBRARY ARCHITECTURE
program_of() { echo "$target/$(processor_of "$2")-unknown-linux-$1/dist/plimsoll"; }

# The licences of the libraries in the program. Most of them, libzstd's too, must accompany a binary.
third_party_licences() {
    local host manifests crate manifest file
    host=$(rustc -vV | sed -n 's/^host: //p')
    manifests=$(cargo metadata --locked --features plimsoll/store --filter-platform "$host" --format-version 1 |
        grep -o '"manifest_path":"[^"]*' | cut -d'"' -f4)
    # Our own crates have a path after their version.
    for crate in $(cargo tree --locked -p plimsoll --features store -e normal,no-proc-macro --prefix none |
        sed -n 's/^\([^ ]*\) v\([^ ]*\)$/\1-\2/p' | sort -u); do
        manifest=$(grep -F "/$crate/Cargo.toml" <<<"$manifests")
        printf '\n======== %s, %s\n' "$crate" "$(grep -m1 '^license' "$manifest")"
        find "${manifest%/*}" -maxdepth 2 -type f \( -iname 'licen[cs]e*' -o -iname 'notice*' \) | sort |
            while read -r file; do
                printf '\n---- %s\n' "${file#"${manifest%/*}/"}"
                cat "$file"
            done
    done
}

# Puts the licences for a static program into a directory.
copy_licences() {
    [ -e "$scratch/LICENSE-THIRD-PARTY" ] || {
        third_party_licences
        printf '\n======== musl, the C library\n'
        cat "$target"/package-tools/lib/python*/site-packages/ziglang/lib/libc/musl/COPYRIGHT
    } >"$scratch/LICENSE-THIRD-PARTY"
    install -D -m 644 -t "$1" LICENSE-MIT LICENSE-APACHE "$scratch/LICENSE-THIRD-PARTY"
}
