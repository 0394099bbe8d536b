package storage

import (
	"context"
	"strings"

	"fletch/fault"
	"fletch/internal/files/fileref"
	"fletch/internal/plan"
)

// UnknownVersion ends an Object.Version that is only a hint, because the content may change while it stays the same.
const UnknownVersion = fileref.UnknownVersion

// Object is a file with a version, so that its provider can detect when it is replaced.
type Object struct {
	Info
	// Version changes whenever the content does. It is opaque to all but the provider.
	Version string
	// Whole means that the file can only be read sequentially, so one task reads all of it.
	Whole bool
}

// Versioned is a Provider that knows the versions of its files.
type Versioned interface {
	Provider
	// Find returns the files that a pattern names, and the names of those files and directories that it leaves out because they are hidden or
	// are not data. It need not look at files below a directory for which skip returns true. A directory's name ends in a slash.
	Find(ctx context.Context, pattern string, skip func(directory string) bool) (found []Object, left []string, err error)
	// OpenRange opens a file that Find returned, to read mainly the bytes of a range. The range's stamp is the version. If the file has changed
	// since, OpenRange or a later read returns an error.
	OpenRange(ctx context.Context, r plan.FileRange) (File, error)
	// Expect announces that the ranges will be opened in order, with the returned context, so that later ones can be prefetched. Prefetched
	// data is released when the context ends.
	Expect(ctx context.Context, ranges []plan.FileRange) context.Context
}

// Expect announces the ranges that a task will open in their order, with the context that it returns. See Versioned.
func Expect(ctx context.Context, ranges []plan.FileRange) context.Context {
	if len(ranges) == 0 {
		return ctx
	}
	scheme, n := schemeOf(ranges[0].Path), 1
	for n < len(ranges) && schemeOf(ranges[n].Path) == scheme {
		n++
	}
	if p, err := providerOf("input", ranges[0].Path); err == nil { // otherwise opening the file returns the error
		if v, ok := p.(Versioned); ok {
			ctx = v.Expect(ctx, ranges[:n])
		}
	}
	return Expect(ctx, ranges[n:])
}

// Store is a Provider that can also hold outputs.
type Store interface {
	Versioned
	// Output returns an output of a job. It does not begin it.
	Output(jobID string, loc plan.Location) (StoreOutput, error)
}

// StoreOutput is an Output in a Store. Each process that writes it has a separate StoreOutput: executors, or the one process
// of an embedded job.
type StoreOutput interface {
	Output
	// Vacant returns an error if the output's path holds something that the job may not change.
	Vacant() error
	// Reserve begins the output, which no other job can begin until Publish or Abort has ended. If another job has it, the error is a
	// ReservedError. It may be called again for the same job, by any process. If the output is not shared, it belongs to this process:
	// once that is dead, another job may take it over.
	Reserve(shared bool) error
	// Sweep removes what a dead process of this machine has left, if the output belongs to one.
	Sweep() error
	// CreateIn is like Create, for one of several files of an attempt, which numbers them. directory is one such as country=DE, or ".".
	CreateIn(directory string, number int, attempt string, partition int) (*PartWriter, error)
	// CreateList is like Create, for the list of such files: see DirectoryParts.
	CreateList(attempt string, partition int) (*PartWriter, error)
}

// packages names those of our packages whose import registers a scheme.
var packages = map[string]string{
	"s3": "fletch/storage/s3", "gs": "fletch/storage/gs", "az": "fletch/storage/az", "https": "fletch/storage/https", "http": "fletch/storage/https",
}

const (
	s3Form    = "s3://bucket/dir"
	gsForm    = "gs://bucket/dir"
	azureForm = "az://container/dir?account=NAME"
)

// otherNames maps the schemes that Hadoop, Spark and others use, in lower case, to Fletch's form of the name.
var otherNames = map[string]string{
	"s3": s3Form, "s3a": s3Form, "s3n": s3Form, "gs": gsForm, "gcs": gsForm,
	"az": azureForm, "azure": azureForm, "abfs": azureForm, "abfss": azureForm, "wasb": azureForm, "wasbs": azureForm,
}

// storeOutput returns an output in a store, or one on a file system that is committed by manifest. It returns nil for
// all others.
func storeOutput(jobID string, loc plan.Location) (StoreOutput, error) {
	scheme := schemeOf(loc.Path)
	if path, ok := pathOf(loc); ok && loc.ByManifest {
		return newManifestOutput(jobID, path, loc)
	}
	if scheme == "" || scheme == "file" || strings.HasPrefix(loc.Path, memScheme) {
		return nil, nil
	}
	p, err := providerOf("output", loc.Path)
	if err != nil {
		return nil, err
	}
	s, ok := p.(Store)
	if !ok {
		return nil, fault.Permanentf("output %s: Fletch can't write to %s: give a path, or the URL of an object store", loc.Path, scheme+"://")
	}
	return s.Output(jobID, loc)
}

// IgnoresConditions reports whether an output is in a store that ignores the conditions of writes. The error matches
// errors.ErrUnsupported if the store refuses them.
//
// IgnoresConditions is not an API: it is exported for Fletch's own packages.
func IgnoresConditions(ctx context.Context, loc plan.Location) (bool, error) {
	o, err := storeOutput("probe", loc)
	if o, ok := o.(prober); ok && err == nil {
		return o.IgnoresConditions(ctx)
	}
	return false, err
}

type prober interface {
	IgnoresConditions(ctx context.Context) (bool, error)
}

// executorOutput is an output in a store for an executor, which only creates parts.
type executorOutput struct{ StoreOutput }

func (executorOutput) Publish([]plan.Part, ...plan.Part) error {
	return fault.Permanentf("only the commit step can publish the output of a cluster's job, not an attempt")
}

func (executorOutput) Abort() error { return nil }
