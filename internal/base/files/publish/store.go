package publish

import (
	"context"

	"fletch/fault"
	"fletch/internal/base/files/consumed"
	"fletch/internal/base/files/leases"
	"fletch/internal/base/files/localfs"
	"fletch/internal/base/files/partfile"
	"fletch/internal/base/files/provider"
	"fletch/internal/base/plan"
)

// Store is a Provider that can also hold outputs.
type Store interface {
	provider.Versioned
	// Output returns an output of a job. It does not begin it.
	Output(jobID string, loc plan.Location) (StoreOutput, error)
}

// StoreOutput is an Output in a Store. Each process that writes it has a separate StoreOutput: executors, or the one process
// of an embedded job.
type StoreOutput interface {
	Output
	leases.Place
	// Vacant returns an error if the output's path holds something that the job may not change.
	Vacant() error
	// Reserve begins the output, which no other job can begin until Publish or Abort has ended. If another job has it, the error is a
	// leases.ReservedError. It may be called again for the same job, by any process. If the output is not shared, it belongs to this process:
	// once that is dead, another job may take it over.
	Reserve(shared bool) error
	// Sweep removes what a dead process of this machine has left, if the output belongs to one.
	Sweep() error
	// CreateIn is like Create, for one of several files of an attempt, which numbers them. directory is one such as country=DE, or ".".
	CreateIn(directory string, number int, attempt string, partition int) (*partfile.Writer, error)
	// CreateList is like Create, for the list of such files: see DirectoryParts.
	CreateList(attempt string, partition int) (*partfile.Writer, error)
	// Consumed is OpenConsumed for this output.
	Consumed(ctx context.Context) (consumed.Output, error)
	// CheckRemoval is CheckRemovable for this output.
	CheckRemoval(ctx context.Context, r plan.Removal) error
	// ListFiles returns the files of the job's staged parts, and the names of those that the output has.
	ListFiles(ctx context.Context, parts []plan.Part) (staged []ListedFile, present []string, _ error)
	// Reservations is the function Reservations for this output.
	Reservations(ctx context.Context) (ids []string, _ error)
	// IgnoresConditions is the function of that name for this output.
	IgnoresConditions(ctx context.Context) (bool, error)
}

// locate returns an output in a store, or one on a file system that is committed by manifest. For all others it returns
// nil and their path.
func locate(jobID string, loc plan.Location) (o StoreOutput, path string, err error) {
	if path, ok := PathOf(loc); ok && loc.ByManifest {
		o, err = newManifestOutput(jobID, path, loc)
		return o, path, err
	}
	scheme := provider.SchemeOf(loc.Path)
	if scheme == "" || scheme == "file" || isMemory(loc.Path) {
		path, err = localfs.Path(loc.Path)
		return nil, path, err
	}
	p, err := provider.For("output", loc.Path)
	if s, ok := p.(Store); ok {
		o, err = s.Output(jobID, loc)
	} else if err == nil {
		err = fault.Permanentf("output %s: Fletch can't write to %s: give a path, or the URL of an object store",
			loc.Path, scheme+"://")
	}
	return o, "", err
}

// IgnoresConditions reports whether an output is in a store that ignores the conditions of writes. The error matches
// errors.ErrUnsupported if the store refuses them.
func IgnoresConditions(ctx context.Context, loc plan.Location) (bool, error) {
	o, _, err := locate("probe", loc)
	if o == nil {
		return false, err
	}
	return o.IgnoresConditions(ctx)
}

// executorOutput is an output in a store for an executor, which only creates parts.
type executorOutput struct{ StoreOutput }

func (executorOutput) Publish([]plan.Part, ...plan.Part) error {
	return fault.Permanentf("only the commit step can publish the output of a cluster's job, not an attempt")
}

func (executorOutput) Abort() error { return nil }
