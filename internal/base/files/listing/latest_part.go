package listing

import (
	"context"
	"errors"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"fletch/internal/base/files/manifest"
	"fletch/internal/base/files/pathname"
	"fletch/internal/base/files/provider"
	"fletch/internal/base/files/publish"
	"fletch/internal/base/plan"
)

// LatestPart is what an append compares its columns with.
type LatestPart struct {
	provider.File
	Name      string // in the output
	IsForeign bool   // another program has written it
}

// OpenLatestPart opens the most recently added part of an output that has rows, or else another program's file there.
// It ignores the parts of the run that is being redone, if any. The part is nil if it finds none.
func OpenLatestPart(ctx context.Context, loc plan.Location, redone string) (*LatestPart, error) {
	if strings.HasPrefix(loc.Path, pathname.MemScheme) || loc.Path == plan.Stdio {
		return nil, nil
	}
	p, err := provider.For("output", loc.Path)
	if _, ok := p.(provider.FolderProvider); !ok { // a user's Provider has no outputs
		return nil, err
	}
	m, err := publish.ManifestAt(ctx, loc.Path)
	if err != nil {
		return nil, err
	}
	replaced, err := partsOfRun(ctx, loc, redone)
	if err != nil {
		return nil, err
	}
	for _, p := range slices.Backward(m.Parts) {
		if p.Rows == 0 || replaced[p.Name] || !strings.HasSuffix(p.Name, loc.Suffix) || !filepath.IsLocal(p.Name) {
			continue
		}
		below, base := path.Split(p.Name)
		dir, err := provider.FolderBelow(ctx, loc.Path, strings.TrimSuffix(below, "/"))
		if err != nil {
			return nil, err
		}
		if f, err := dir.Open(ctx, base); err == nil {
			return &LatestPart{File: f, Name: p.Name}, nil
		} else if !errors.Is(err, provider.ErrGone) {
			return nil, err
		}
	}
	return openForeignPart(ctx, loc, m)
}

// foreignNames match the names that programs give to the files of a format. Hive gives them no extension.
var foreignNames = map[string]*regexp.Regexp{
	"csv":     regexp.MustCompile(`(?i)\.csv`),
	"tsv":     regexp.MustCompile(`(?i)\.(tsv|tab)`),
	"jsonl":   regexp.MustCompile(`(?i)\.(nd)?json`),
	"arrow":   regexp.MustCompile(`(?i)\.(arrow|feather|ipc)`),
	"parquet": regexp.MustCompile(`(?i)\.(parq|pq)|^[^.]*$`),
}

// openForeignPart opens the last file that has the output's format and is not in its manifest, if there is one.
func openForeignPart(ctx context.Context, loc plan.Location, m manifest.Manifest) (*LatestPart, error) {
	format, _, _ := strings.Cut(strings.TrimPrefix(loc.Suffix, "."), ".")
	dir := strings.TrimRight(withoutOptions(loc.Path), "/")
	if local, ok := publish.PathOf(loc); ok {
		dir = local
	}
	files, err := UnnamedFiles(ctx, loc, m)
	for _, f := range slices.Backward(files) {
		name, isBelow := strings.CutPrefix(withoutOptions(f.Name), dir+"/") // a new output's name may pass for a glob
		if form := foreignNames[format]; !isBelow || f.Size == 0 || form == nil || !form.MatchString(path.Base(name)) {
			continue
		}
		file, err := provider.OpenVersion(ctx, f.all()) // its stamp has the options of a store
		if err != nil {
			return nil, err
		}
		return &LatestPart{File: file, Name: name, IsForeign: true}, nil
	}
	return nil, err
}

// UnnamedFiles lists the files of an output that its manifest does not name.
func UnnamedFiles(ctx context.Context, loc plan.Location, m manifest.Manifest) ([]File, error) {
	found, err := Select(ctx, &plan.Input{Patterns: []string{loc.Path}, TablesAsFiles: true}, "", KeepAll())
	named := map[string]bool{}
	for _, p := range m.Parts {
		named[path.Base(p.Name)] = true
	}
	isNamed := func(f File) bool { return named[path.Base(withoutOptions(f.Name))] }
	return slices.DeleteFunc(found.Files, isNamed), UnlessPermanent(err) // the output need not exist
}

// partsOfRun returns the names of the parts that a run has written. The empty run has none.
func partsOfRun(ctx context.Context, loc plan.Location, run string) (map[string]bool, error) {
	if run == "" {
		return nil, nil
	}
	l, err := publish.OpenLedger(ctx, loc)
	if err != nil {
		return nil, err
	}
	defer l.Close()
	history, err := l.History(ctx)
	if err != nil {
		return nil, err
	}
	names := map[string]bool{}
	for _, e := range history.Entries {
		for _, f := range e.Files {
			names[f.Name] = e.ID() == run
		}
	}
	return names, nil
}
