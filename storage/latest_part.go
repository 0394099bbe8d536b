package storage

import (
	"context"
	"errors"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"fletch/engine/plan"
)

// LatestPart is what an append compares its columns with. It is not an API.
type LatestPart struct {
	File
	Name    string   // in the output
	Members []string // as in the output's manifest
}

// OpenLatestPart opens the most recently added part of an output that has rows.
// It ignores the parts of the run that is being redone, if any. The part is nil if it finds none. It is not an API.
func OpenLatestPart(ctx context.Context, loc plan.Location, redone string) (*LatestPart, error) {
	if strings.HasPrefix(loc.Path, memScheme) || loc.Path == plan.Stdio {
		return nil, nil
	}
	provider, err := providerOf("output", loc.Path)
	if _, ok := provider.(FolderProvider); !ok { // a user's Store need not be one
		return nil, err
	}
	m, err := manifestAt(ctx, loc.Path)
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
		dir, err := folder(ctx, loc.Path, strings.TrimSuffix(below, "/"))
		if err != nil {
			return nil, err
		}
		if f, err := dir.Open(ctx, base); err == nil {
			return &LatestPart{File: f, Name: p.Name, Members: m.Members}, nil
		} else if !errors.Is(err, ErrGone) {
			return nil, err
		}
	}
	return nil, nil
}

// partsOfRun returns the names of the parts that a run has written. The empty run has none.
func partsOfRun(ctx context.Context, loc plan.Location, run string) (map[string]bool, error) {
	if run == "" {
		return nil, nil
	}
	l, err := OpenLedger(ctx, loc)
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
