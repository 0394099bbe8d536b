package machine

import (
	"io/fs"
	"iter"
	"os"
	"strconv"
	"strings"
	"syscall"
	"time"
)

const (
	// clockTick is the unit of times in /proc, whatever the kernel's own frequency is.
	clockTick = 10 * time.Millisecond
	// maxThreads limits the threads whose children tree looks for, and maxProcesses the processes that it reads.
	maxThreads, maxProcesses = 1024, 4096
	// forkedOnly is the kernel's flag of a process that has not executed a program of its own.
	forkedOnly = 0x40
)

// Usage is what a tree of processes has used. Its first generations are Fletch's own processes, and the rest are programs.
type Usage struct {
	OwnCPU     time.Duration
	ProgramCPU time.Duration // also of those that have been waited for
	// ProgramBytes is what the programs have resident now. Mapped files are mostly the same libraries, so only the program with the most counts them.
	ProgramBytes int64
}

// TreeUsage measures a process and its descendants, of which the first own generations are not programs. It can miss processes that end
// meanwhile, and returns zero if there is no such process.
func TreeUsage(pid, own int) (u Usage) {
	var files int64
	for p := range tree(pid) {
		text, _ := os.ReadFile(p.dir() + "/stat") //nolint:errcheck // it has ended
		s := parseStat(string(text))
		if u.ProgramCPU += s.waitedCPU; p.generation < own {
			u.OwnCPU += s.cpu
		} else if p.generation > own || s.flags&forkedOnly == 0 { // a program that is being started still shows the memory of its parent
			resident, mapped := ResidentAndMapped(p.pid)
			u.ProgramCPU, u.ProgramBytes, files = u.ProgramCPU+s.cpu, u.ProgramBytes+resident-mapped, max(files, mapped)
		}
	}
	u.ProgramBytes += files
	return u
}

type process struct{ pid, generation int }

func (p process) dir() string { return "/proc/" + strconv.Itoa(p.pid) }

// tree yields a process and its descendants, parents first.
func tree(pid int) iter.Seq[process] {
	return func(yield func(process) bool) {
		all, left := []process{{pid, 0}}, maxThreads
		for i := 0; i < len(all) && i < maxProcesses && yield(all[i]); i++ { // all grows
			p, dir := all[i], all[i].dir()
			threads := []string{strconv.Itoa(p.pid)}
			if left > 0 {
				threads, _ = fs.Glob(os.DirFS(dir+"/task"), "*") //nolint:errcheck // the pattern is valid
				threads = threads[:min(len(threads), left)]
				left -= len(threads)
			}
			for _, thread := range threads {
				children, _ := os.ReadFile(dir + "/task/" + thread + "/children") //nolint:errcheck // it has ended
				for child := range strings.FieldsSeq(string(children)) {
					if pid, err := strconv.Atoi(child); err == nil {
						all = append(all, process{pid, p.generation + 1})
					}
				}
			}
		}
	}
}

// stat has some fields of /proc/PID/stat.
type stat struct {
	flags          uint64
	cpu, waitedCPU time.Duration
}

// parseStat reads the fields after the name of the process, which may contain anything.
func parseStat(text string) stat {
	fields := strings.Fields(text[strings.LastIndexByte(text, ')')+1:])
	if len(fields) < 15 {
		return stat{}
	}
	number := func(i int) uint64 {
		n, _ := strconv.ParseUint(fields[i], 10, 37) //nolint:errcheck // it stays in this range, in which no sum overflows
		return n
	}
	return stat{number(6), time.Duration(number(11)+number(12)) * clockTick, time.Duration(number(13)+number(14)) * clockTick}
}

// lowNice is added to the nice value of this process. It leaves a thread about a tenth of a core that it competes for.
const lowNice = 10

// LowerPriority lets the processes of a tree yield the cores to this one and its other children. The root must lead its
// process group. Threads and processes that they start later inherit the priority.
func LowerPriority(pid int) {
	own, err := syscall.Getpriority(syscall.PRIO_PROCESS, 0) // 20 minus the nice value
	if err != nil || pid == 0 {
		return
	}
	for p := range tree(pid) {
		// Only a group can be changed with all its threads. The call fails for a process that leads none.
		_ = syscall.Setpriority(syscall.PRIO_PGRP, p.pid, 20-own+lowNice) //nolint:errcheck // see above
	}
}
