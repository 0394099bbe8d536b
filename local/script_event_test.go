package local_test

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"fletch/connector"
	"fletch/engine"
	"fletch/format/csvio"
	"fletch/format/sink"
	"fletch/format/textio"
	"fletch/internal/base/files/consumed"
	"fletch/internal/base/files/ledger"
	"fletch/internal/base/files/manifest"
	"fletch/local"
)

// xzTrees is the output of xz for "oak\nelm\n".
const xzTrees = "/Td6WFoAAATm1rRGAgAhARYAAAB0L+WjAQAHb2FrCmVsbQoAooZJrZOJkNgAASAIuxnZux+2830BAAAAAARZWg=="

// event plays a line of a script that is no command.
func (s *script) event(verb string, words []string) error {
	switch verb {
	case "enqueue":
		s.queue = append(s.queue, words...)
	case "refuse":
		s.db.refuse(errBug)
	case "unreachable":
		s.db.fault = func(string, bool) error { return connector.Permanent(errBug) }
	case "accept":
		s.db.fault = newDatabase().fault
	case "failover":
		s.db.address += "'"
	case "staged": // counts what is staged in the database and beside directories
		beside, _ := filepath.Glob(s.path(".*.fletch-*"))
		if n := len(beside) + len(s.db.staged); strconv.Itoa(n) != words[0] {
			return fmt.Errorf("%d outputs are staged", n)
		}
	default:
		return s.fileEvent(verb, s.path(words[0]), words[1:])
	}
	return nil
}

func (s *script) fileEvent(verb, path string, words []string) error {
	switch verb {
	case "write": // FILE LINE...
		text := strings.Join(append(words, ""), "\n")
		return errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o600))
	case "mkdir":
		return os.MkdirAll(path, 0o700)
	case "xz-trees":
		return os.WriteFile(path, must(base64.StdEncoding.DecodeString(xzTrees)), 0o600)
	case "erase", "damage": // the first file that matches
		names, _ := filepath.Glob(path)
		if len(names) == 0 {
			return fs.ErrNotExist
		} else if verb == "damage" {
			return os.WriteFile(names[0], []byte("{"), 0o600)
		}
		return os.RemoveAll(names[0])
	case "remove":
		return os.RemoveAll(path)
	case "move":
		return os.Rename(path, s.path(words[0]))
	case "link":
		return os.Link(path, s.path(words[0]))
	case "symlink":
		return os.Symlink(path, s.path(words[0]))
	case "copy":
		return os.CopyFS(s.path(words[0]), os.DirFS(path))
	case "clone": // a copy that keeps the times
		return clone(path, s.path(words[0]))
	case "compact": // OUTPUT [COPY]
		job, to := engine.NewJob("compact"), path
		if len(words) > 0 {
			to = s.path(words[0])
		}
		textio.WriteWith(engine.Repartition(textio.Read(job, path), 1), to, sink.Replace(), sink.CopyOf(path))
		_, err := local.Run(s.t.Context(), job, local.Config{Parallelism: 1})
		return err
	case "drop-ledger": // OUTPUT FILE...
		return s.dropLedger(path, words)
	case "compact-initials":
		job := engine.NewJob("compact")
		csvio.WriteWith(csvio.Read[initialRow](job, path), path, sink.By("initial"), sink.Replace(), sink.CopyOf(path))
		_, err := local.Run(s.t.Context(), job, local.Config{Parallelism: 1})
		return err
	case "counts": // OUTPUT ROWS: those of its manifest
		if m := manifest.Parse(must(os.ReadFile(path + "/_SUCCESS"))); fmt.Sprint(m.Rows) != words[0] {
			return fmt.Errorf("the manifest counts %d rows", m.Rows)
		}
		return nil
	case "pad-runs": // OUTPUT COUNT
		return padRuns(path, must(strconv.Atoi(words[0])))
	case "OPTIMIZE", "DELETE", "VACUUM":
		return maintainTable(path, verb)
	}
	return fmt.Errorf("there is no event %s", verb)
}

func clone(from, to string) error {
	err := os.CopyFS(to, os.DirFS(from))
	for _, f := range must(os.ReadDir(from)) {
		err = errors.Join(err, os.Chtimes(filepath.Join(to, f.Name()), time.Time{}, must(f.Info()).ModTime()))
	}
	return err
}

// dropLedger leaves an output that has consumed some files, but has no ledger.
func (s *script) dropLedger(output string, files []string) error {
	text, err := os.ReadFile(output + "/_SUCCESS")
	if err != nil {
		return err
	}
	var change consumed.Change
	for _, name := range files {
		info, err := os.Stat(s.path(name))
		if err != nil {
			return err
		}
		change.Entries = append(change.Entries, ledger.EntryOnDisk(s.path(name), info.Size(), info.ModTime()))
	}
	var index bytes.Buffer
	m := manifest.Parse(text)
	m.Positions = nil
	m.Consumed, err = change.Apply(&index, manifest.ConsumedName, m.Job, nil, m)
	return errors.Join(err,
		os.WriteFile(output+"/"+manifest.ConsumedName, index.Bytes(), 0o600),
		os.WriteFile(output+"/_SUCCESS", m.Encode(), 0o600))
}

// padRuns gives an output the names of later runs, which is faster than running them.
func padRuns(output string, count int) error {
	m := manifest.Parse(must(os.ReadFile(output + "/_SUCCESS")))
	for i := range count {
		m.Runs = append(m.Runs, fmt.Sprintf("A/later%d/0", i))
	}
	return os.WriteFile(output+"/_SUCCESS", m.Encode(), 0o600)
}

// tableAction is a line in the log of a Delta Lake table.
type tableAction struct {
	Add    *tableFile `json:"add,omitempty"`
	Remove *tableFile `json:"remove,omitempty"`
}

type tableFile struct {
	Path            string            `json:"path"`
	Size            int64             `json:"size"`
	PartitionValues map[string]string `json:"partitionValues"`
	DataChange      bool              `json:"dataChange"`
}

// maintainTable does to a Delta Lake table what another engine would. DELETE removes all rows.
func maintainTable(table, operation string) (err error) {
	commits := must(filepath.Glob(table + "/_delta_log/0*.json"))
	live, removed := replayTable(commits)
	if operation == "VACUUM" {
		for _, name := range removed {
			if err := os.RemoveAll(table + "/" + name); err != nil {
				return err
			}
		}
		return nil
	}
	commit := fmt.Appendf(nil, `{"commitInfo":{"operation":%q}}`+"\n", operation)
	for _, f := range live {
		f.DataChange = operation == "DELETE"
		commit = fmt.Appendf(commit, "%s\n", must(json.Marshal(tableAction{Remove: &f})))
		if operation == "OPTIMIZE" {
			err = errors.Join(err, os.Link(table+"/"+f.Path, table+"/optimized-"+f.Path))
			f.Path = "optimized-" + f.Path
			commit = fmt.Appendf(commit, "%s\n", must(json.Marshal(tableAction{Add: &f})))
		}
	}
	return errors.Join(err, os.WriteFile(fmt.Sprintf("%s/_delta_log/%020d.json", table, len(commits)), commit, 0o600))
}

func replayTable(commits []string) (live map[string]tableFile, removed []string) {
	live = map[string]tableFile{}
	for _, name := range commits {
		for line := range bytes.Lines(must(os.ReadFile(name))) {
			var a tableAction
			switch err := json.Unmarshal(line, &a); {
			case err != nil:
				panic(err)
			case a.Add != nil:
				live[a.Add.Path] = *a.Add
			case a.Remove != nil:
				delete(live, a.Remove.Path)
				removed = append(removed, a.Remove.Path)
			}
		}
	}
	return live, removed
}
