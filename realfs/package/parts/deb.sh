# shellcheck shell=bash disable=SC2154
# The Debian package.

# make_deb ARCHITECTURE PACKED NATIVE OUT. NATIVE runs on this machine, and writes the completions and manual pages.
make_deb() {
    local architecture=$1 packed=$2 program=$3 out=$4 root
    root=$(mktemp -d -p "$scratch")
    chmod 755 "$root"
    install -D "$packed" "$root/usr/bin/plimsoll"
    [ "$architecture" != "$(native_architecture)" ] || strip "$root/usr/bin/plimsoll"
    install -D -m 644 "$here/plimsoll.service" "$root/lib/systemd/system/plimsoll.service"
    install -D -m 644 "$here/plimsoll.conf" "$root/etc/plimsoll/plimsoll.conf"
    install -D -m 644 "$here/copies.conf" "$root/usr/share/doc/plimsoll/copies.conf"
    install -D -m 644 docs/alerts.yml "$root/usr/share/doc/plimsoll/alerts.yml"
    install -D -m 644 LICENSE-MIT "$root/usr/share/doc/plimsoll/copyright"
    third_party_licences | gzip -9n | install -D -m 644 /dev/stdin "$root/usr/share/doc/plimsoll/third-party.gz"
    gzip -9n <CHANGELOG.md | install -D -m 644 /dev/stdin "$root/usr/share/doc/plimsoll/CHANGELOG.md.gz"
    "$program" completions bash | install -D -m 644 /dev/stdin "$root/usr/share/bash-completion/completions/plimsoll"
    "$program" completions zsh | install -D -m 644 /dev/stdin "$root/usr/share/zsh/vendor-completions/_plimsoll"
    "$program" completions fish | install -D -m 644 /dev/stdin "$root/usr/share/fish/vendor_completions.d/plimsoll.fish"
    "$program" manual | gzip -9n | install -D -m 644 /dev/stdin "$root/usr/share/man/man1/plimsoll.1.gz"
    local words page
    "$program" manual --list | while read -ra words; do
        page=$root/usr/share/man/man1/plimsoll$(printf -- '-%s' "${words[@]}").1.gz
        "$program" manual "${words[@]}" | gzip -9n | install -D -m 644 /dev/stdin "$page"
    done
    install -d "$root/DEBIAN"
    echo /etc/plimsoll/plimsoll.conf >"$root/DEBIAN/conffiles"
    install -m 755 "$here"/debian/{postinst,prerm,postrm} "$root/DEBIAN/"
    # The newest version of the C library of which the program uses a function.
    local libc
    libc=$(readelf --version-info "$packed" | grep -o 'GLIBC_[0-9.]*' | sed 's/GLIBC_//' | sort -uV | tail -n 1)
    sed -e "s/@VERSION@/$version/; s/@ARCHITECTURE@/$architecture/; s/@LIBC@/$libc/" \
        -e "s/@KIB@/$(du -sk "$root" | cut -f1)/" "$here/debian/control" >"$root/DEBIAN/control"
    mkdir -p "${out%/*}"
    dpkg-deb --root-owner-group --build "$root" "$out" >&2
    echo "$out"
}
