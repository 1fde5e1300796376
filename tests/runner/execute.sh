# shellcheck shell=bash
# For tests/run: runs the selected tests, each in a process of its own, and reports.
#
# Tests of the real program mostly wait, for a disk or a timer. Tests of the core and the simulator only compute. The
# two lanes run side by side, and the computing one gets the processor only when the other does not want it.
# Before both come the few tests that need a processor of their own.

: "${scratch?}"

execute_tests() {
    local cores waiting_lane
    cores=$(nproc)
    export RUNNER_SCRATCH=$scratch RUNNER_PROCESS=$$ RUNNER_TOTAL RUNNER_SHOWS_ALL=no
    RUNNER_TOTAL=$(wc -l <"$scratch/selected")
    if [ "$RUNNER_TOTAL" -le 50 ]; then RUNNER_SHOWS_ALL=yes; fi
    mkdir "$scratch/output" "$scratch/tmp"
    : >"$scratch/results"
    # What a killed test leaves behind lies in here. Some tests run programs as other users.
    chmod 711 "$scratch"
    chmod 1777 "$scratch/tmp"
    echo "tests to run: $RUNNER_TOTAL"
    if [ "$RUNNER_SHOWS_ALL" = no ]; then echo "a line is printed for each that fails or takes two seconds"; fi
    # In the background, so that a signal ends the wait at once.
    execute_lane alone "$cores" 0 &
    wait $!
    execute_lane waiting $((cores < 8 ? 2 * cores : 16)) 0 &
    waiting_lane=$!
    execute_lane computing "$cores" 10 &
    wait $!
    wait "$waiting_lane"
}

write_times() {
    echo "seconds processor-seconds program test"
    cut -d' ' -f3- "$scratch/results" | sort -rn
}

execute_lane() {
    local lane=$1 processes=$2 niceness=$3
    sed -n "s/^$lane\t//p" "$scratch/selected" | tr '\t' '\n' |
        TMPDIR=$scratch/tmp nice -n "$niceness" xargs -r -d '\n' -n 4 -P "$processes" tests/runner/job
}

report_failures() {
    local output
    for output in "$scratch"/output/*.failed; do
        if [ -e "$output" ]; then cat "$output"; fi
    done
}

# A line of `results` has: passed, failed, seconds, processor seconds, program, name.
report_count() {
    awk -v total="$RUNNER_TOTAL" '
        { passed += $1; failed += $2 }
        $2 > 0 { print "FAILED " $6 " in " $5; again = again " " $6 }
        END {
            if (again != "") print "to run them again: ./tests/run" again
            if (NR != total) { print total - NR " tests did not run"; failed += total - NR }
            print passed + 0 " passed, " failed + 0 " failed"
            exit failed > 0 || passed == 0
        }' "$scratch/results"
}

# Ends all processes below this one. A process is stopped first, so that it starts no other.
end_children() {
    local children child
    children=$(cat "/proc/$1/task/"*/children 2>/dev/null) || true
    for child in $children; do
        kill -STOP "$child" 2>/dev/null || continue
        end_children "$child"
        kill -KILL "$child" 2>/dev/null || true
    done
}

# Ends the tests whose lane a signal has ended. They are no longer below this process, but have its variable.
end_orphans() {
    local file process
    for file in $(env -u RUNNER_SCRATCH grep -lszxF "RUNNER_SCRATCH=$scratch" /proc/[0-9]*/environ); do
        process=${file//[^0-9]/}
        kill -STOP "$process" 2>/dev/null || continue
        end_children "$process"
        kill -KILL "$process" 2>/dev/null || true
    done
}

# After an interrupt or an error, builds and tests may still run, and file systems may be mounted.
clean_up() {
    # Neither a second Ctrl-C nor a closed pipe may end this.
    trap '' INT PIPE
    # The shell would report each job that is killed.
    { end_children $$; end_orphans; wait; } 2>/dev/null
    awk -v dir="$scratch/" 'index($2, dir) == 1 { print $2 }' /proc/mounts | tac | xargs -r umount --lazy
    rm -rf --one-file-system "$scratch"
}
