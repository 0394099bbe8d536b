// Version 1.8 had neither names of runs nor leases.

package stored

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"fletch/engine"
	"fletch/test/stored/internal/fixture"
)

// TestConsumedFilesOf18 adds to an output with a list of consumed files: without a name, and with one.
func TestConsumedFilesOf18(t *testing.T) {
	for _, p := range []pipeline{objectsTo("directory"), objectsTo("store"), filesToDirectory} {
		write := func(t *testing.T) {
			p.runTwoDays(t)
			must(t, os.WriteFile(rootFile, []byte(inputRoot(t)), 0o600))
		}
		fixture.Fixture{Name: p.name(), Only: "1.8", Write: write}.Test(t, func(t *testing.T) {
			if p.source == "files" {
				relocate(t)
			}
			p.run(t, "") // records the contents of the consumed files
			wantDays(t, 2, p.outputs...)
			p.wantNoCommit(t, func() { p.run(t, "") })
			for i, runID := range []string{"", "monday", "tuesday"} {
				day := int64(3 + i)
				p.deliver(t, day)
				p.run(t, runID)
				wantDays(t, day, p.outputs...)
			}
			p.deliver(t, 6)
			p.wantNoCommit(t, func() { p.run(t, "monday") })
			wantNothingStaged(t)
		})
	}
}

// reserved returns the fixture of a job that was killed while it worked on the second day.
func (p pipeline) reserved() fixture.Fixture {
	return fixture.Fixture{Name: p.name() + "-reserved", Only: "1.8", Write: func(t *testing.T) {
		p.deliver(t, 1)
		p.run(t, "")
		p.deliver(t, 2)
		p.job = "dying"
		p.command("").die(t)
	}}
}

// declareDying makes a job that kills its process at the first row. It needs no failpoint, which 1.8 had only on
// clusters.
func declareDying(args []string) (*engine.Job, error) {
	job := engine.NewJob("daily")
	outputs[args[1]].write(engine.Map(sources[args[0]].read(job), func(row) row {
		panic(syscall.Kill(os.Getpid(), syscall.SIGKILL))
	}))
	return job, nil
}

// TestStagingDirectoryOf18 holds the lock of a staging directory, as its job did. The first job to commit wins, but the
// directory must stay until the lock is free.
func TestStagingDirectoryOf18(t *testing.T) {
	p := objectsTo("directory")
	p.reserved().Test(t, func(t *testing.T) {
		locks, err := filepath.Glob(".out.fletch-*/lock")
		if err != nil || len(locks) != 1 {
			t.Fatalf("the fixture has the locks %q: %v", locks, err)
		}
		lock, err := os.Open(locks[0])
		must(t, err)
		defer lock.Close()
		must(t, syscall.Flock(int(lock.Fd()), syscall.LOCK_EX))
		p.run(t, "day-2")
		if _, err := os.Stat(locks[0]); err != nil {
			t.Fatalf("the staging directory of a living process is gone: %v", err)
		}

		must(t, syscall.Flock(int(lock.Fd()), syscall.LOCK_UN))
		p.finishReserved(t)
	})
}

const reservationKey = "out/_temporary/fletch"

// TestReservationOf18 checks that a job that can't be fenced keeps its output in a store until its process has ended.
func TestReservationOf18(t *testing.T) {
	p := objectsTo("store")
	p.reserved().Test(t, func(t *testing.T) {
		reserveFor(t, reservationKey, ownStartTime(t))
		p.wantNoCommit(t, func() { p.command("day-2").fail(t, "is writing") })
		if objects(t)[reservationKey] == nil {
			t.Fatal("the reservation of a living process is gone")
		}

		reserveFor(t, reservationKey, "1") // an earlier process with the same number
		p.finishReserved(t)
	})
}

func (p pipeline) finishReserved(t *testing.T) {
	p.run(t, "day-2")
	p.runThirdDay(t)
	wantDays(t, 3, p.outputs...)
	wantNothingStaged(t)
}

// reserveFor makes a reservation name a process on this machine, with the test's number and a start time. It uses no
// code of Fletch, which would hide a change of the format.
func reserveFor(t *testing.T, key, startTime string) {
	text := objects(t)[key]
	var reservation struct{ Process string }
	must(t, json.Unmarshal(text, &reservation))
	boot := strings.TrimSpace(fileContent("/proc/sys/kernel/random/boot_id")(t))
	namespace, err := os.Readlink("/proc/self/ns/pid")
	must(t, err)
	process := fmt.Appendf(nil, "%d %s %s/%s host", os.Getpid(), startTime, boot, namespace)
	putObject(t, key, replace(t, text, []byte(reservation.Process), process))
}

// ownStartTime returns field 22 of /proc/self/stat. The second field is a name in parentheses, which may have spaces.
func ownStartTime(t *testing.T) string {
	stat := fileContent("/proc/self/stat")(t)
	fromThird := strings.Fields(stat[strings.LastIndexByte(stat, ')')+1:])
	return fromThird[22-3]
}
