# shellcheck shell=bash
# SeaweedFS as the object store of a long test. Source this in the root of the repository.

# Installs `weed` under target/, unless it is on the PATH.
install_seaweedfs() {
    local tools=$PWD/target/seaweedfs
    PATH=$tools/bin:$PATH
    if command -v weed >/dev/null; then
        return
    elif command -v micromamba >/dev/null; then
        micromamba create -y -q -p "$tools" -c conda-forge seaweedfs
    elif command -v go >/dev/null; then
        echo "$0: building SeaweedFS, which takes minutes" >&2
        GOBIN=$tools/bin go install github.com/seaweedfs/seaweedfs/weed@latest
    else
        echo "$0: weed is missing: install SeaweedFS, https://github.com/seaweedfs/seaweedfs" >&2
        exit 1
    fi
}

# SeaweedFS also listens on the port that is 10,000 higher.
free_port() {
    python3 - <<'PYTHON'
import random, socket
while True:
    port = random.randrange(10000, 22000)
    try:
        with socket.socket() as one, socket.socket() as other:
            one.bind(("127.0.0.1", port))
            other.bind(("127.0.0.1", port + 10000))
        break
    except OSError:
        pass
print(port)
PYTHON
}

# start_seaweedfs DIRECTORY [IP_ADDRESS]
# Creates the bucket s3://plimsoll, and replaces the caller's AWS_ variables, so that no real store is reached.
start_seaweedfs() {
    local directory=$1 host=${2:-127.0.0.1} port
    port=$(free_port)
    unset "${!AWS_@}"
    export NO_PROXY=127.0.0.1,$host no_proxy=127.0.0.1,$host
    export AWS_ACCESS_KEY_ID=plimsoll AWS_SECRET_ACCESS_KEY=plimsoll AWS_REGION=us-east-1
    export AWS_ENDPOINT=http://$host:$port AWS_ALLOW_HTTP=true
    mkdir -p "$directory"
    weed server -s3 -ip=127.0.0.1 -ip.bind=127.0.0.1 -dir="$directory" -s3.port="$port" \
        -s3.ip.bind="$host" -s3.port.iceberg=0 -master.telemetry=false \
        -master.port="$(free_port)" -volume.port="$(free_port)" -filer.port="$(free_port)" \
        -master.volumeSizeLimitMB=256 -volume.max=200 >"$directory/log" 2>&1 &
    seaweedfs=$!
    for _ in $(seq 120); do
        if curl -sf --aws-sigv4 aws:amz:us-east-1:s3 --user plimsoll:plimsoll -X PUT "$AWS_ENDPOINT/plimsoll"; then
            return
        fi
        kill -0 "$seaweedfs" || break
        sleep 0.5
    done
    tail "$directory/log" >&2
    exit 1
}

# Puts a proxy with the delays of S3 in front of the store that runs, unless STORE_DELAYS is off.
add_delays() {
    [ "${STORE_DELAYS:-on}" != off ] || return 0
    local store=${AWS_ENDPOINT#http://} port
    port=$(free_port)
    python3 -B tests/long/pairs/delays.py "${store%:*}" "$port" "${store#*:}" &
    delays=$!
    export AWS_ENDPOINT=http://${store%:*}:$port
    curl -sf --retry 10 --retry-connrefused --retry-delay 1 -o /dev/null \
        --aws-sigv4 aws:amz:us-east-1:s3 --user plimsoll:plimsoll "$AWS_ENDPOINT/plimsoll" ||
        { echo "$0: the proxy at $AWS_ENDPOINT does not answer" >&2; exit 1; }
}

# Its data is thrown away, so nobody needs to wait for an orderly end.
stop_seaweedfs() {
    local process
    for process in ${delays:-} ${seaweedfs:-}; do
        { kill -KILL "$process" && wait "$process"; } 2>/dev/null || true
    done
}
