package runsim

import (
	"cmp"
	"fmt"
	"math"
	"path"
	"slices"
	"strings"
	"time"

	"fletch/test/runsim/internal/backend"
	"fletch/test/runsim/internal/oracle"
	"fletch/test/runsim/internal/script"
)

// input is the oracle's name for all input files.
const input = "input"

// The second job has an input directory of its own, and the sibling job shares the files of the main one.
const (
	secondRoot    = "second"
	secondRegion  = "africa"
	siblingRegion = "asia"
	lookupFile    = "lookup/table.jsonl"
)

var mainRegions = []string{"eu", "us"}

// The number of a file includes its night, and the ID of a record its file.
const filesPerNight, recordsPerFile = 100, 100

// supplier writes the input files.
type supplier struct {
	volume  backend.Volume
	root    string
	night   int64
	counts  map[int64]int64 // of deliveries, by night
	files   []*inputFile    // below root, the newest last
	second  []*inputFile
	copied  map[copyOf]int // how many processes had started when the copy was removed
	lookups int64          // the version of the lookup table
}

// copyOf says that a night has a copy of a file.
type copyOf struct{ file, night int64 }

type inputFile struct {
	name     string
	number   int64
	records  []oracle.Record
	lastID   int64
	modified time.Time

	torn, changed, moved bool
	isCopy, isCopied     bool
}

// add gives a file a new record for each of some regions.
func (f *inputFile) add(regions ...string) {
	for _, region := range regions {
		f.lastID++
		r := oracle.Record{ID: f.number*recordsPerFile + f.lastID, File: f.number, Region: region}
		f.records = append(slices.Clip(f.records), r)
	}
}

func (s *supplier) newest() *inputFile { return s.files[len(s.files)-1] }

func (s *supplier) hasCopies() bool {
	return slices.ContainsFunc(s.files, func(f *inputFile) bool { return f.isCopy })
}

// delivers reports whether a process may find a record in the directory of a night, or anywhere if that is zero.
func (s *supplier) delivers(r oracle.Record, night int64, process int) bool {
	return night == 0 || night == r.File/filesPerNight || process <= s.copied[copyOf{r.File, night}]
}

func (s *supplier) nextNumber(night int64) int64 {
	s.counts[night]++
	return night*filesPerNight + s.counts[night]
}

// store writes a file, and tells the oracle what becomes of the records that it no longer has.
func (w *world) store(f *inputFile, fate int) {
	var rows []backend.Row
	for _, r := range f.records {
		if w.setup.Has("equal") { // the job adds the night again
			r.ID, r.File = r.ID%(filesPerNight*recordsPerFile), r.File%filesPerNight
		}
		rows = append(rows, backend.RowOf(r))
	}
	content := backend.JSONLines(rows)
	switch {
	case f.torn:
		content = content[:len(content)/len(rows)/2]
	case path.Ext(f.name) == ".gz":
		content = backend.Gzip(content)
	}
	w.supplier.volume.Put(f.name, backend.File{Content: content, Modified: f.modified})
	w.observeInput(fate)
}

func (w *world) observeInput(fate int) {
	var rows []oracle.Row
	for _, f := range slices.Concat(w.supplier.files, w.supplier.second) {
		for _, r := range f.records {
			if row := (oracle.Row{Record: r}); !f.torn && !slices.Contains(rows, row) {
				rows = append(rows, row)
			}
		}
	}
	w.model.Set(input, rows, fate)
}

// newFile adds a file without records to a night. The caller stores it.
func (w *world) newFile(night int64) *inputFile {
	s, separator := &w.supplier, "-"
	if readsByNight(w.setup) {
		separator = "/"
	}
	f := &inputFile{number: s.nextNumber(night), modified: w.scheduler.Now()}
	f.name = fmt.Sprintf("%s/n%02d%s%02d.jsonl", s.root, night, separator, s.counts[night])
	s.files = append(s.files, f)
	return f
}

// night begins the next one. If that is empty, it has no file, unless it needs one for its directory.
func (w *world) night(e script.Event) {
	w.supplier.night++
	if !e.Has("empty") || readsByNight(w.setup) {
		w.arrive(e)
	}
}

// arrive delivers a file. A late one belongs to the previous night, and a torn one ends within its first record.
func (w *world) arrive(e script.Event) {
	night := w.supplier.night
	if e.Has("late") {
		night = max(night-1, 1)
	}
	f := w.newFile(night)
	if !e.Has("empty") {
		f.add(append(mainRegions, siblingRegion)...)
		f.torn = e.Has("torn")
	}
	if w.setup.Has("upsert") && !has("empty", "late", "torn")(e) {
		f.records = append(f.records, oracle.Record{File: f.number, Region: mainRegions[0]})
	}
	w.store(f, oracle.Expired)
}

// upload completes the torn files.
func (w *world) upload() {
	for _, f := range w.supplier.files {
		if f.torn {
			f.torn, f.modified = false, w.scheduler.Now()
			w.store(f, oracle.Expired)
		}
	}
}

// supplySecond gives the second job a new file.
func (w *world) supplySecond() {
	s := &w.supplier
	f := &inputFile{name: fmt.Sprintf("%s/%02d.jsonl", secondRoot, len(s.second)), number: s.nextNumber(0)}
	f.add(secondRegion)
	s.second = append(s.second, f)
	w.store(f, oracle.Expired)
}

func (w *world) changeLookup(script.Event) {
	s := &w.supplier
	s.lookups++
	s.volume.Put(lookupFile, backend.File{Content: backend.JSONLines([]backend.Row{{Version: s.lookups}})})
}

// change edits the newest file, unless its records are also known under another name. No engine could then tell them
// from new ones.
func (w *world) change(fate int, edit func(*inputFile)) bool {
	f := w.supplier.newest()
	if len(f.records) == 0 || f.torn || f.moved || f.isCopy || f.isCopied {
		w.skip()
		return false
	}
	before := *f
	f.records = slices.Clone(f.records)
	f.changed, f.modified = true, w.scheduler.Now()
	edit(f)
	w.store(f, fate)
	w.undos = append(w.undos, func() {
		if slices.Contains(w.supplier.files, f) && !f.moved && !f.isCopied {
			f.number, f.records, f.modified = before.number, before.records, before.modified
			w.store(f, fate)
		}
	})
	return true
}

func (w *world) grow(script.Event) {
	w.change(oracle.Withdrawn, func(f *inputFile) { f.add(mainRegions...) })
}

func (w *world) correct(script.Event) { w.change(oracle.Withdrawn, raiseVersions) }

func raiseVersions(f *inputFile) {
	f.lastID++ // so that no version recurs after an undo
	for i, r := range f.records {
		if r.ID != 0 {
			f.records[i].Version = f.lastID
		}
	}
}

// touch writes the newest file again, with the same content.
func (w *world) touch(script.Event) { w.change(oracle.Withdrawn, func(*inputFile) {}) }

// withdraw replaces the newest file by one without records.
func (w *world) withdraw(script.Event) {
	w.change(oracle.Withdrawn, func(f *inputFile) { f.records = nil })
}

// reuse delivers other records under the name of the newest file.
func (w *world) reuse(script.Event) {
	w.change(oracle.Waived, func(f *inputFile) {
		f.number, f.records = w.supplier.nextNumber(f.number/filesPerNight), nil
		f.add(mainRegions...)
	})
	w.undos = nil
}

// rewrite spreads the records of the newest file over two, as an upstream job does that is run again. It waits for
// readers, which would see half of that.
func (w *world) rewrite(script.Event) {
	w.drain()
	var rest []oracle.Record
	night := w.supplier.newest().number / filesPerNight
	split := func(f *inputFile) {
		raiseVersions(f)
		f.records, rest = f.records[:1], f.records[1:]
	}
	if w.change(oracle.Withdrawn, split) {
		f := w.newFile(night)
		for _, r := range rest {
			r.File = f.number
			f.records = append(f.records, r)
		}
		w.store(f, oracle.Withdrawn)
		w.undos = nil
	}
}

// copyFile delivers the newest file again. A longer copy has more records, like a cumulative export. A load reads all
// that is in its directory, so it gets the copy in the next night's.
func (w *world) copyFile(e script.Event) {
	original := w.supplier.newest()
	// The outputs may have, or later get, some of its records from a file with other content.
	mayDiffer := (e.Has("longer") || w.happened("rewrite")) && w.setup.Has("daily") && !w.isConsumed(original)
	if len(original.records) == 0 || original.torn || original.changed || w.happened(load, refresh) || mayDiffer {
		w.skip()
		return
	}
	if w.setup.Has("daily") {
		w.night(nil)
	}
	f := w.newFile(w.supplier.night)
	f.records, f.isCopy, original.isCopied = original.records, true, true
	for _, r := range f.records {
		w.supplier.copied[copyOf{r.File, w.supplier.night}] = math.MaxInt
	}
	if e.Has("longer") {
		f.add(mainRegions...)
	}
	w.store(f, oracle.Expired)
}

// removeFiles removes the files that match, and returns them.
func (w *world) removeFiles(matches func(*inputFile) bool) (removed []*inputFile) {
	s := &w.supplier
	s.files = slices.DeleteFunc(s.files, func(f *inputFile) bool {
		if !matches(f) {
			return false
		}
		s.volume.Remove(f.name)
		removed = append(removed, f)
		return true
	})
	w.observeInput(oracle.Expired)
	return removed
}

func (w *world) putBack(files []*inputFile) {
	s := &w.supplier
	s.files = append(s.files, files...)
	slices.SortStableFunc(s.files, func(a, b *inputFile) int { return cmp.Compare(a.number, b.number) })
	for _, f := range files {
		w.store(f, oracle.Expired)
	}
}

// isConsumed reports whether all outputs have the main job's rows of a file as it is now.
func (w *world) isConsumed(f *inputFile) bool {
	wanted := slices.DeleteFunc(slices.Clone(f.records), func(r oracle.Record) bool {
		return r.ID == 0 || !slices.Contains(selections[w.pipeline.selection], r.Region)
	})
	return len(wanted) > 0 && !slices.ContainsFunc(w.pipeline.outputs, func(o *output) bool {
		rows := o.rows()
		isOutdated := func(r oracle.Row) bool { return r.File == f.number && !slices.Contains(f.records, r.Record) }
		return slices.ContainsFunc(rows, isOutdated) || slices.ContainsFunc(wanted, func(want oracle.Record) bool {
			return !slices.ContainsFunc(rows, func(r oracle.Row) bool { return r.Record == want })
		})
	})
}

// expire deletes the oldest file if it is consumed. A night's directory stays while its command may be repeated.
func (w *world) expire(script.Event) {
	s := &w.supplier
	oldest := s.files[0]
	night := oldest.number / filesPerNight
	isNeeded := readsByNight(w.setup) && (night >= s.night-1 || w.isUnfinished(mainJob))
	if oldest == s.newest() || isNeeded || !w.isConsumed(oldest) {
		w.skip()
		return
	}
	w.unusualIf(w.isRepairing(), "expire")
	w.removeFiles(func(f *inputFile) bool { return f == oldest })
}

// move renames a file, which keeps its time. In a store, that is a copy.
func (w *world) move(f *inputFile, name string) {
	w.unusualIf(w.setup.Has("remote-input"), "move")
	w.supplier.volume.Remove(f.name)
	f.name, f.moved = name, true
	w.store(f, oracle.Expired)
}

// moveConsumed renames the consumed files that have never changed.
func (w *world) moveConsumed(rename func(string) string) {
	// A sibling has not consumed them, and its listing may miss them until its next run. For --adopt, see mayRepairWith.
	if w.isUnfinished(siblingJob) || w.happened("adopt") && w.isRepairing() {
		w.drain()
	}
	files := slices.DeleteFunc(slices.Clone(w.supplier.files), func(f *inputFile) bool {
		return f.changed || rename(f.name) == f.name || !w.isConsumed(f)
	})
	if len(files) == 0 {
		w.skip()
	}
	for _, f := range files {
		w.move(f, rename(f.name))
	}
}

func (w *world) archive(script.Event) {
	w.moveConsumed(func(name string) string { return path.Join(w.supplier.root, "done", path.Base(name)) })
}

func (w *world) gzip(script.Event) {
	w.moveConsumed(func(name string) string { return strings.TrimSuffix(name, ".gz") + ".gz" })
}

// remount moves the whole input.
func (w *world) remount(script.Event) {
	if slices.ContainsFunc(w.supplier.files, func(f *inputFile) bool { return f.changed }) { // see change
		w.skip()
		return
	}
	w.drain()
	w.unusualIf(w.isUnfinished(mainJob), "move") // the arguments change
	w.supplier.root = "mnt/" + w.supplier.root
	for _, f := range w.supplier.files {
		w.move(f, "mnt/"+f.name)
	}
}
