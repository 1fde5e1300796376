// A load generator that is the same for Plimsoll and for a peer: only the bytes of a request and of its reply differ.
// The scripts in the directory above build and run it. It prints one JSON object.
package main

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"runtime"
	"sort"
	"sync"
	"syscall"
	"time"
)

var (
	port        = flag.Int("port", 0, "the port of the server, on loopback")
	protocol    = flag.String("protocol", "", "line or nats; to acknowledge: ack or xack")
	topics      = flag.Int("topics", 1, "over how many topics the messages are spread")
	connections = flag.Int("connections", 1, "how many connections there are")
	inFlight    = flag.Int("in-flight", 1, "how many messages each has in flight")
	size        = flag.Int("size", 128, "bytes of a message")
	duration    = flag.Duration("time", time.Second, "how long to measure")
)

func main() {
	flag.Parse()
	// With one thread the other processors are left to the server, and the share of a processor tells whether this program is the limit.
	runtime.GOMAXPROCS(1)
	actions := map[string]func() result{"create": create, "publish": publish, "fill": fill, "acknowledge": acknowledge}
	action, known := actions[flag.Arg(0)]
	if !known {
		fail("name an action: create, publish, fill or acknowledge")
	}
	check(json.NewEncoder(os.Stdout).Encode(action().summary()))
}

// What was measured.
type result struct {
	elapsed, busy time.Duration
	// For each request, the time until its reply.
	latencies []time.Duration
}

// Runs `work` for all connections at the same time, and adds the time and the latencies that they return.
func (r *result) measure(work func(connection int) []time.Duration) {
	latencies := make([][]time.Duration, *connections)
	var running sync.WaitGroup
	begun, busy := time.Now(), processorTime()
	for connection := range latencies {
		running.Add(1)
		go func(connection int) {
			defer running.Done()
			latencies[connection] = work(connection)
		}(connection)
	}
	running.Wait()
	r.elapsed += time.Since(begun)
	r.busy += processorTime() - busy
	for _, some := range latencies {
		r.latencies = append(r.latencies, some...)
	}
}

func (r result) summary() map[string]float64 {
	count := len(r.latencies)
	if count == 0 {
		return nil
	}
	sort.Slice(r.latencies, func(a, b int) bool { return r.latencies[a] < r.latencies[b] })
	return map[string]float64{
		"messages":   float64(count),
		"per_second": float64(count) / r.elapsed.Seconds(),
		"p999_us":    float64(r.latencies[count*999/1000].Microseconds()),
		"busy":       r.busy.Seconds() / r.elapsed.Seconds(),
	}
}

func processorTime() time.Duration {
	var usage syscall.Rusage
	check(syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

func check(err error) {
	if err != nil {
		fail("%v", err)
	}
}

func fail(format string, values ...any) {
	fmt.Fprintf(os.Stderr, "generator: "+format+"\n", values...)
	os.Exit(1)
}
