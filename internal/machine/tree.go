package machine

import (
	"os"
	"strconv"
	"strings"
	"time"
)

const (
	// clockTick is the unit of times in /proc, whatever the kernel's own frequency is.
	clockTick = 10 * time.Millisecond
	// maxThreads limits the work of TreeCPUTime.
	maxThreads = 1024
)

// TreeCPUTime returns the CPU time of a process and its descendants, including those that they have waited for. It can miss processes that end
// meanwhile, and returns zero if there is no such process.
func TreeCPUTime(pid int) (total time.Duration) {
	for queue, left := []string{strconv.Itoa(pid)}, maxThreads; len(queue) > 0 && left > 0; queue = queue[1:] {
		dir := "/proc/" + queue[0]
		stat, _ := os.ReadFile(dir + "/stat")   //nolint:errcheck // it has ended
		threads, _ := os.ReadDir(dir + "/task") //nolint:errcheck // likewise
		total += cpuTimeIn(string(stat))
		for _, thread := range threads[:min(len(threads), left)] {
			children, _ := os.ReadFile(dir + "/task/" + thread.Name() + "/children") //nolint:errcheck // likewise
			queue = append(queue, strings.Fields(string(children))...)
		}
		left -= len(threads)
	}
	return total
}

// cpuTimeIn adds up utime, stime, cutime and cstime of /proc/PID/stat. They follow the name of the process, which may contain anything.
func cpuTimeIn(stat string) (total time.Duration) {
	fields := strings.Fields(stat[strings.LastIndexByte(stat, ')')+1:])
	if len(fields) < 15 {
		return 0
	}
	for _, field := range fields[11:15] {
		if ticks, err := strconv.ParseUint(field, 10, 37); err == nil { // more bits could overflow the sum
			total += time.Duration(ticks) * clockTick
		}
	}
	return total
}
