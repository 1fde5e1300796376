# shellcheck shell=bash disable=SC2154
# The package @plimsoll-broker/program, which has the static program, and the TypeScript library.

# pack_program PROGRAM CPU VERSION EMPTY_DIRECTORY DESTINATION: prints the path of the package.
pack_program() {
    local file=$5/plimsoll-broker-program-$3-linux-$2.tgz
    install -D "$1" "$4/package/plimsoll"
    cat >"$4/package/package.json" <<END
{
  "name": "@plimsoll-broker/program",
  "version": "$3",
  "description": "The program plimsoll, for tests and development",
  "license": "MIT OR Apache-2.0",
  "os": ["linux"],
  "cpu": ["$2"],
  "bin": { "plimsoll": "plimsoll" }
}
END
    tar -C "$4" --owner 0 --group 0 --sort name --use-compress-program 'gzip -1' -cf "$file" package
    echo "$file"
}

make_npm_program() {
    copy_licences "$scratch/npm-$1/package"
    pack_program "$(program_of musl "$1")" "${1/amd64/x64}" "$version" "$scratch/npm-$1" "$packages"
}

make_npm_library() {
    mkdir "$scratch/library"
    cp -r "$here"/../client/typescript/{src,*.json} "$scratch/library"
    (cd "$scratch/library" && npm install --no-audit --no-fund && npm pack --pack-destination "$packages") >&2
    echo "$packages/plimsoll-broker-client-$version.tgz"
}
