package attempt

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"strings"
	"time"

	"fletch/engine/exec"
	"fletch/fault"
	"fletch/internal/base/files/pathname"
	"fletch/internal/base/files/provider"
	"fletch/internal/base/plan"
)

// When a reader finds damage, records of the file have gone downstream, so the run is discarded. A separate run, the inspection, then reads
// each file of the split without the job's functions, so its cost does not grow with the number of damaged files. It also follows other
// failures, because a corrupt file may yield garbage long before its checksum. The next run leaves out what the inspection has found.

// findsDamage inspects the files after a failure, and reports whether another run may succeed without some of them.
func (a *attempt) findsDamage() bool {
	stage, split, failed := &a.job.Stages[a.spec.Task.Stage], a.spec.Task.Split, a.err
	if fault.ClassOf(failed) != fault.User || split == nil || len(split.Files) == 0 || a.job.Program[stage.Root].ReadsTable() {
		return false
	}
	if a.maxFailed == 0 {
		a.err = a.blameDamage(stage, failed)
		return false
	}
	a.found.forgetFailures(a.job.TempDir) // they may be records of damaged files
	inspection := a.newRun(&exec.Failures{})
	a.found.damage, inspection.inspects = map[int]*exec.Damage{}, true
	if a.runOnce(inspection); a.err == nil && len(a.found.damage) == 0 {
		a.err = failed
	}
	return a.err == nil
}

// verifyTimeout limits how long a failure waits for the checksums of its input.
const verifyTimeout = 10 * time.Second

// blameDamage returns the error of a task that quarantines nothing. A wrong checksum takes the place of a bad record.
func (a *attempt) blameDamage(stage *plan.Stage, failed error) error {
	damage := failed
	if exec.DamageOf(failed) == nil && a.job.Program[stage.Root].Verify != nil {
		inspection := a.newRun(&exec.Failures{})
		ctx, cancel := context.WithTimeout(inspection.task.Context, verifyTimeout)
		defer cancel()
		inspection.inspects, inspection.task.Context = true, ctx
		a.runOnce(inspection)
		if damage = a.err; errors.Is(damage, context.DeadlineExceeded) {
			return fmt.Errorf("%w\nthe input's checksums were not reached in %v: to rule out damage, test it, as with gzip -t",
				failed, verifyTimeout)
		}
	}
	if exec.DamageOf(damage) == nil {
		return failed
	}
	if stage.Loop == 0 {
		damage = fmt.Errorf("%w (--max-failed-records quarantines such files)", damage)
	}
	if exec.OfRecord(failed) != nil { // the function may have a fault of its own
		return fmt.Errorf("%w\nthe damage may have caused this failure: %w", damage, failed)
	}
	return damage
}

// verify returns the first error in the checksums of some files.
func (r *run) verify(root *exec.Operator, files []plan.FileRange) error {
	for _, file := range files {
		if err := root.Verify(r.task, file); err != nil {
			return err
		}
	}
	return nil
}

// inspect finds the damaged files of a split.
func (r *run) inspect(root *exec.Operator, split plan.Split) error {
	if r.task.MaxFailed == 0 {
		return r.verify(root, split.Files)
	}
	r.task.MaxFailed = math.MaxInt // bad records must not hide the damage after them
	for i, file := range split.Files {
		damage, err := r.inspectFile(root, file)
		if err == nil && damage != nil {
			r.found.damage[i], err = damage, r.block(func() error { return r.checkUnchanged(file) })
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// inspectFile returns the first damage of a file, or nil. It leaves other faults of the content to the run that gets there.
func (r *run) inspectFile(root *exec.Operator, file plan.FileRange) (damage *exec.Damage, err error) {
	note := func(err error) error {
		if d := exec.DamageOf(err); d != nil && (damage == nil || d.Offset < damage.Offset) {
			damage, file.DamagedAt = d, d.Offset
		}
		if err == io.EOF || fault.ClassOf(err) == fault.User { //nolint:errorlint // see exec.Source
			return nil
		}
		return err
	}
	if root.Verify != nil {
		if err := note(root.Verify(r.task, file)); err != nil || damage != nil && (!root.KeepBeforeDamage || damage.Offset == 0) {
			return damage, err
		}
	}
	src, err := root.Open(r.task, plan.Split{Files: []plan.FileRange{file}, Bytes: file.Length})
	if err != nil {
		err = note(err)
		return damage, err
	}
	defer func() { err = errors.Join(err, src.Close()) }()
	err = note(root.Drain(r.task, src))
	return damage, err
}

// checkUnchanged returns an error if a file only seems damaged because it is being written.
func (r *run) checkUnchanged(in plan.FileRange) error {
	file, err := provider.OpenRange(r.task.Context, in)
	if err != nil {
		return err
	}
	if file.Size() != in.Size {
		err = fault.WithClass(fault.User, fmt.Errorf("%s was incomplete when the job began, and has grown since: run the job again once nothing writes to the file", in.Path))
	}
	return errors.Join(err, file.Close())
}

// openSplit opens a split without what is damaged, and quarantines that unless an earlier winner has.
func (r *run) openSplit(root *exec.Operator, split plan.Split) (exec.Source, error) {
	if len(r.found.damage) == 0 && !r.task.HasQuarantined() {
		return root.Open(r.task, split)
	}
	files := split.Files
	split.Files = nil
	for i, file := range files {
		id := exec.IDOf(fmt.Appendf(nil, "\x00damaged\x00%s\x00%d", file.Path, file.Offset))
		damage, listed := r.found.damage[i], r.task.Skips(id)
		switch {
		case !root.KeepBeforeDamage:
		case damage != nil:
			file.DamagedAt = damage.Offset
		case listed: // only an inspection finds the offset, and this error leads to one
			return nil, fault.WithClass(fault.User, fmt.Errorf("%s is quarantined, but no longer damaged: run the job again", file.Path))
		}
		if damage != nil && !listed && !r.task.Sampled && (!damage.AllRanges || file.Offset == 0) {
			if err := r.quarantineFile(root, id, file, damage); err != nil {
				return nil, err
			}
		}
		if damage == nil && !listed || file.DamagedAt > 0 {
			split.Files = append(split.Files, file)
		}
	}
	return root.OpenAroundDamage(r.task, split)
}

func (r *run) quarantineFile(root *exec.Operator, id plan.RecordID, file plan.FileRange, damage *exec.Damage) error {
	if damage.AllRanges {
		file.Length = file.Size
	}
	loss := exec.Loss{Kind: exec.LostFilePart, Bytes: file.Length}
	if file.DamagedAt > 0 {
		loss.Bytes -= min(max(damage.Stored-file.Offset, 0), file.Length)
	} else if file.Length == file.Size {
		loss.Kind = exec.LostFile
	}
	if root.Source.OnlyNew {
		r.task.Warnings.Add(root.ID, fmt.Sprintf("%v: quarantined files count as consumed: to have one read again, in full, give its repaired copy a new name", root))
	}
	path, err := pathname.Absolute(file.Path)
	if err != nil {
		return err
	}
	why := errors.New(strings.Replace(damage.Error(), file.Path, path, 1)) // as on a cluster
	return r.task.AddFailed(exec.FailedRecord{
		ID: id, Failure: &exec.OperatorError{Op: root.String(), Err: why}, File: file.Path, Offset: cmp.Or(file.DamagedAt, file.Offset), Loss: loss,
	})
}
