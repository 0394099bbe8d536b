package listing

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"fletch/fault"
	"fletch/internal/base/files/glob"
	"fletch/internal/base/files/localfs"
	"fletch/internal/base/files/provider"
	"fletch/internal/base/files/tablecheck"
	"fletch/internal/base/plan"
	"fletch/internal/base/sys/vfs"
)

// tables checks the patterns of one source for tables, such as those of Delta Lake.
type tables struct {
	in *plan.Input
	op string // of the source, such as parquetio.Read

	mu       sync.Mutex                     // is held during a check, so that the next one finds its answers
	checkers map[string]*tablecheck.Checker // by file system or store
}

// checkDisk checks what a pattern has found in the file system. A file is also checked under its real path, because a symbolic link may lead
// into a table.
func (t *tables) checkDisk(ctx context.Context, pattern string, l *listing) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	wd := "/"
	if !filepath.IsAbs(l.files[0].Name) {
		var err error
		if wd, err = localfs.RealPath("."); err != nil {
			return ListError(err)
		}
	}
	absolute := func(path string) string {
		if filepath.IsAbs(path) {
			return path
		}
		return filepath.Join(wd, path)
	}
	has := func(dir string) (exists, known bool) {
		_, err := vfs.Stat(dir)
		return err == nil, err == nil || localfs.IsUnseen(err)
	}
	named, targets := &tablecheck.Input{Glob: l.glob, Has: has}, &tablecheck.Input{Has: has}
	if l.base != "" {
		named.Dir = strings.TrimSuffix(absolute(l.base), "/") + "/"
	}
	for _, f := range l.files {
		name := absolute(f.Name)
		named.Files = append(named.Files, tablecheck.File{Name: name, Size: f.Size})
		if f.target != name {
			targets.Files = append(targets.Files, tablecheck.File{Name: f.target, Size: f.Size})
		}
	}
	c := t.checker("", diskTree{})
	notData, err := t.check(ctx, c, pattern, named)
	if err != nil {
		return err
	}
	l.leaveOutAll(func(i int) bool { return notData[named.Files[i].Name] })
	_, err = t.check(ctx, c, pattern, targets)
	return err
}

// checkEarly starts to check a pattern that looks like the name of one Parquet file, so that the requests for the tables around it run during
// its listing. The checker remembers the answers. stop cancels the check and waits for it.
func (t *tables) checkEarly(ctx context.Context, p provider.Provider, pattern string) (stop func()) {
	b, browses := p.(browser)
	if !browses || len(t.in.Patterns) > 1 {
		return func() {}
	}
	name, _, err := b.Resolve(pattern)
	if err != nil || !strings.HasSuffix(name, ".parquet") || glob.Is(name) {
		return func() {}
	}
	ctx, cancel := context.WithCancel(ctx)
	var check sync.WaitGroup
	check.Go(func() {
		t.checkProvided(ctx, p, pattern, &listing{files: []File{{Name: name}}}) //nolint:errcheck // the check of the listed files decides
	})
	return func() {
		cancel()
		check.Wait()
	}
}

// checkProvided checks what a pattern has found through a provider other than the local one.
func (t *tables) checkProvided(ctx context.Context, p provider.Provider, pattern string, l *listing) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	bare, options := pattern, ""
	b, browses := p.(browser)
	if browses {
		var err error
		if bare, options, err = b.Resolve(pattern); err != nil {
			return err
		}
	}
	if !browses && l.files[0].Name == pattern { // such as a file on a web server, around which nothing can be seen
		return nil
	}
	fixed := glob.Prefix(bare) // what all names begin with that the listing has seen
	in := &tablecheck.Input{Has: func(dir string) (exists, known bool) {
		return l.metadata[dir], !browses || strings.HasPrefix(dir, fixed)
	}}
	switch first, dir := l.files[0].Name, strings.TrimSuffix(bare, "/")+"/"; {
	case strings.HasPrefix(first, dir):
		in.Dir = dir
	case first != bare:
		in.Dir = bare[:strings.LastIndexByte(fixed, '/')+1]
		in.Glob = strings.TrimSuffix(bare[len(in.Dir):], "/")
	}
	for _, f := range l.files {
		in.Files = append(in.Files, tablecheck.File{Name: f.Name, Size: f.Size})
	}
	c := t.checker(BucketOf(bare)+"?"+options, providedTree{provider: p, pattern: pattern})
	notData, err := t.check(ctx, c, pattern, in)
	l.leaveOutAll(func(i int) bool { return notData[l.files[i].Name] })
	return err
}

// checker returns the one for a file system or store.
func (t *tables) checker(key string, tree tablecheck.Tree) *tablecheck.Checker {
	if t.checkers[key] == nil {
		t.checkers[key] = &tablecheck.Checker{Tree: tree, Trusting: t.in.TablesAsFiles}
	}
	return t.checkers[key]
}

func (t *tables) check(ctx context.Context, c *tablecheck.Checker, pattern string, in *tablecheck.Input) (notData map[string]bool, err error) {
	in.Where, in.Columnar, in.OnlyNew = t.in.Where, t.in.Cut == plan.CutBlocks, t.in.OnlyNew
	notData, err = c.Check(ctx, in)
	if refusal, ok := errors.AsType[*tablecheck.Error](err); ok {
		advice := "Export the rows with a program that reads the format, such as Spark, and read the export"
		if refusal.Package != "" {
			advice = fmt.Sprintf("Read the table with %s.Read of package fletch/format/%[1]s", refusal.Package)
			if in.OnlyNew {
				advice += ", which has the option OnlyNewRows()"
			}
		}
		return nil, fault.Permanentf("input %s: %w. %s. To read the files as they are, with any deleted, outdated or uncommitted rows, %s and build the job again",
			pattern, err, advice, t.option())
	}
	if err != nil {
		return nil, fmt.Errorf("input %s: %w", pattern, err)
	}
	return notData, nil
}

// option says how the source is made to read the files of tables.
func (t *tables) option() string {
	switch pkg, _, _ := strings.Cut(t.op, "."); {
	case slices.Contains([]string{"csvio.Read", "parquetio.Read"}, t.op):
		return fmt.Sprintf("give %s the option source.TablesAsFiles()", t.op)
	case slices.Contains([]string{"arrowio", "jsonio", "textio"}, pkg):
		return fmt.Sprintf("give %sWith the option source.TablesAsFiles()", t.op)
	}
	return fmt.Sprintf("give %s the option source.TablesAsFiles(), or set TablesAsFiles in its plan.Input,",
		cmp.Or(t.op, "the source"))
}
