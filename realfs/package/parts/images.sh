# shellcheck shell=bash disable=SC2154
# The two images, as archives for `docker load`. They have no base image, and nothing runs in them during the build.

# unpack_from_debian ARCHITECTURE DIRECTORY PACKAGE...
# apt gets a state of its own, so it checks the signatures as usual, needs no root, and changes nothing on this machine.
unpack_from_debian() {
    local architecture=$1 root=$2 state package options
    state=$(mktemp -d -p "$scratch")
    mkdir -p "$state/lists/partial" "$root"
    touch "$state/status"
    options=(-qq -o "APT::Architecture=$architecture" -o "APT::Architectures=$architecture" -o APT::Sandbox::User=
        -o "Dir::State=$state" -o "Dir::State::status=$state/status" -o "Dir::Cache=$state")
    if ! { apt-get "${options[@]}" update && env -C "$state" apt-get "${options[@]}" download "${@:3}"; } >&2; then
        fail "apt can't fetch ${*:3} for $architecture; on Ubuntu, name only this machine's architecture"
    fi
    for package in "$state"/*.deb; do
        dpkg-deb --extract "$package" "$root"
        dpkg-deb --field "$package" Package Version Source Built-Using >>"$root/packages"
    done
}

# The directory that stands in for the image from which the Containerfile takes the root certificates. They are
# Debian's, because this machine may trust private authorities too.
stage_certificates() {
    local debian=$1 base=$2
    mkdir -p "$base/etc/ssl/certs"
    cat "$debian"/usr/share/ca-certificates/mozilla/*.crt >"$base/etc/ssl/certs/ca-certificates.crt"
}

stage_kafka_root() {
    local architecture=$1 debian=$2 root=$3 name
    mkdir -p "$root"/{bin,usr/bin,usr/sbin,etc/kafka/docker,etc/confluent/docker,licenses}
    mkdir -p "$root/var/lib/kafka"
    mkdir -m 1777 "$root/tmp" "$root/var/lib/kafka/data"
    install "$(program_of musl "$architecture")" "$root/usr/bin/plimsoll"
    install "$(find "$debian" -type f -path '*/bin/busybox')" "$root/bin/busybox"
    install "$(find "$debian" -type f -path '*/bin/bash-static')" "$root/bin/bash"
    # BusyBox's sh would run its own nc, whatever the PATH says.
    ln -s bash "$root/bin/sh"
    for name in awk cat chmod chown cut date echo false grep head hostname ls mkdir ps rm sed sleep sort tail \
        test timeout touch tr true; do
        ln -s busybox "$root/bin/$name"
    done
    install -t "$root/bin" "$here/kafka/nc"
    ln -s /bin/busybox "$root/usr/bin/env"
    install -t "$root/etc/kafka/docker" "$here"/kafka/{run,health,data-directory}
    # Testcontainers calls these, and appends to some, to prepare what only Kafka needs.
    for name in etc/confluent/docker/{bash-config,configure,ensure} usr/bin/{kafka-storage,zookeeper-server-start}; do
        printf '#!/bin/sh\n# Plimsoll does not need this step.\n' | install /dev/stdin "$root/$name"
    done
    ln -s /etc/kafka/docker/run "$root/etc/confluent/docker/run"
    ln -s /etc/kafka/docker/run "$root/etc/confluent/docker/launch"
    stage_certificates "$debian" "$root"
    copy_licences "$root/licenses"
    for name in bash-static busybox-static ca-certificates; do
        install -m 644 "$debian/usr/share/doc/$name/copyright" "$root/licenses/$name"
    done
    install -m 644 -t "$root/licenses" /usr/share/common-licenses/{GPL-2,GPL-3,LGPL-2.1}
    {
        echo "These packages are unchanged. Their sources are in the archive of this system:"
        grep ^PRETTY_NAME /etc/os-release
        cat "$debian/packages"
    } >"$root/licenses/SOURCES"
}

# build_image NAME ARCHITECTURE CONTAINERFILE CONTEXT [OPTION]...
build_image() {
    local out=$packages/$1-$version-$2.image.tar name=docker.io/library/$1:$version
    local buildah=(buildah --root "$scratch/images" --runroot "$scratch/run" --storage-driver vfs)
    # Only Docker's format has a health check.
    "${buildah[@]}" build --quiet --format docker --pull-never --isolation chroot --platform "linux/$2" \
        --tag "$name" --file "$3" "${@:5}" "$4" >/dev/null
    rm -f "$out"
    "${buildah[@]}" push --quiet "$name" "docker-archive:$out:$name" >&2
    "${buildah[@]}" rmi --all >/dev/null
    echo "$out"
}

make_images() {
    local architecture=$1 stage=$scratch/image-$1
    unpack_from_debian "$architecture" "$stage/debian" bash-static busybox-static ca-certificates

    install -D -t "$stage/plain" "$(program_of musl "$architecture")"
    install -d -m 1777 "$stage/plain/image-root/data"
    copy_licences "$stage/plain"
    install -m 644 "$stage/debian/usr/share/doc/ca-certificates/copyright" "$stage/plain/LICENSE-CERTIFICATES"
    stage_certificates "$stage/debian" "$stage/base"
    build_image plimsoll "$architecture" "$here/Containerfile" "$stage/plain" --build-context "alpine:3=$stage/base"

    stage_kafka_root "$architecture" "$stage/debian" "$stage/kafka/root"
    build_image plimsoll-kafka "$architecture" "$here/kafka/Containerfile" "$stage/kafka"
}
