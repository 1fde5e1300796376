# shellcheck shell=bash disable=SC2154
# The Python package plimsoll-broker: the static program as a script, and a plugin for pytest.

make_wheel() {
    local processor root info
    processor=$(processor_of "$1")
    root=$scratch/wheel-$1
    info=$root/plimsoll_broker-$version.dist-info
    install -D -t "$root/plimsoll_broker-$version.data/scripts" "$(program_of musl "$1")"
    install -D -m 644 -t "$root/plimsoll_broker" "$here"/wheel/plimsoll_broker/{*.py,py.typed}
    copy_licences "$info/licenses"
    sed "s/@VERSION@/$version/" "$here/wheel/METADATA" >"$info/METADATA"
    printf '[pytest11]\nplimsoll_broker = plimsoll_broker.pytest_plugin\n' >"$info/entry_points.txt"
    # A static program runs with either C library.
    cat >"$info/WHEEL" <<END
Wheel-Version: 1.0
Generator: realfs/package/build
Root-Is-Purelib: false
Tag: py3-none-manylinux_2_17_$processor
Tag: py3-none-musllinux_1_1_$processor
END
    wheel pack --dest-dir "$packages" "$root" >&2
    ls "$packages/plimsoll_broker-$version"-*"$processor.whl"
}
