# shellcheck shell=bash
# For tests/run: decides which of the listed tests run, from the mode, the names and tests/needs/table.

: "${scratch?}" "${mode?}"
declare -a names

# The listed tests that have one of these names in theirs, or belong to a program of that name. Without a name, all.
tests_named() {
    NAMES=$(printf '%s\n' "$@") awk -F '\t' '
        BEGIN { count = split(ENVIRON["NAMES"], names, "\n") }
        count == 0 { print }
        {
            for (i = 1; i <= count; i++) {
                if (index($3, names[i]) || $2 == names[i] || $2 == "planted/" names[i]) { print; next }
            }
        }' "$scratch/tests"
}

names_without_test() {
    local name
    for name in "${names[@]}"; do
        [ -n "$(tests_named "$name")" ] || echo "$name"
    done
}

# A row that names no test would hide that the test, under its new name, has lost its need.
check_table() {
    local prefix
    while read -r _ prefix; do
        case $prefix in end_to_end::?*) continue ;; esac
        if ! grep -qF $'\t'"$prefix" "$scratch/tests"; then
            say "tests/needs/table: no test begins with $prefix; correct that line"
            exit 1
        fi
    done < <(grep '^[a-z]' tests/needs/table)
}

# Writes three files. `selected` is a list of tests, slow ones first so that none starts when all others have ended.
# `needed` has the needs of those tests. `left-out` has the name of each other test, and the reason.
select_tests() {
    touch "$scratch/needed" "$scratch/left-out"
    tests_named "${names[@]}" | awk -F '\t' -v OFS='\t' -v mode="$mode" -v scratch="$scratch" '
        BEGIN {
            while ((getline line <(scratch "/missing")) > 0) {
                split(line, words, " ")
                reasons[words[1]] = substr(line, length(words[1]) + 2)
            }
            while ((getline line <"tests/needs/table") > 0) {
                if (line !~ /^[a-z]/) continue
                split(line, words, " ")
                rows++
                needs[rows] = words[1]
                prefixes[rows] = words[2]
            }
        }
        {
            reason = ""; own_needs = ""; rank = 2
            for (row = 1; row <= rows; row++) {
                if (index($3, prefixes[row]) != 1) continue
                if (needs[row] == "alone") {
                    $1 = "alone"
                    continue
                }
                own_needs = own_needs needs[row] "\n"
                if (needs[row] in reasons) reason = reasons[needs[row]]
                if (mode == "quick") reason = "it is not quick"
                if (needs[row] == "slow") rank = 0
                else if (rank > 1) rank = 1
            }
            if (reason != "") {
                print $3 " " reason >(scratch "/left-out")
                next
            }
            printf "%s", own_needs >(scratch "/needed")
            print rank "\t" $0
            # The end-to-end check runs without the clients that are missing.
            for (row = 1; row <= rows; row++) {
                if ($3 == "end_to_end::" && index(prefixes[row], $3) == 1 && needs[row] in reasons) {
                    print prefixes[row] " " reasons[needs[row]] >(scratch "/left-out")
                }
            }
        }' | sort -s -n -k1,1 | cut -f2- >"$scratch/selected"
}

is_needed() { grep -qx "$1" "$scratch/needed"; }

report_left_out() {
    if [ "$mode" = quick ]; then
        echo "left out: $(wc -l <"$scratch/left-out") tests that are slow or need more than Rust, and those of object" \
            "stores, power loss and planted bugs; ./tests/run --strict runs all"
        return
    fi
    sort -k2 "$scratch/left-out" | awk '
        { name = $1; $1 = "" }
        $0 != reason { reason = $0; print "left out, because" reason ":" }
        { sub(/::$/, " (all of it)", name); print "    " name }
        END { if (NR) print NR " left out; as root, ./tests/run --strict installs what they need and runs them" }'
    if [ "${has_all_programs?}" = no ] && is_in_other_programs "$(printf '%s\n' "${names[@]}")"; then
        echo "not searched: the tests of object stores, power loss and planted bugs;" \
            "./tests/run --all ${names[*]} builds and searches them too"
    fi
}
