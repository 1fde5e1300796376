# shellcheck shell=bash
# Settings of glibc's allocator for the simulator, which frees and allocates all the time. Larger caches save a sixth
# of its time. The real program must not get them, because tests measure its memory.
# shellcheck disable=SC2034
simulator_tunables=glibc.malloc.tcache_count=4000:glibc.malloc.mxfast=0
simulator_tunables+=:glibc.malloc.trim_threshold=268435456:glibc.malloc.top_pad=16777216
