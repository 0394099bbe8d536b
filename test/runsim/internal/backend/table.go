package backend

import (
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"path"
	"slices"
	"strings"

	"fletch/test/runsim/internal/oracle"
)

// Table is a Delta Lake table, as another engine reads and maintains it. It implements Output.
type Table struct{ *Tree }

// action is a line of the table's log.
type action struct {
	CommitInfo *commitInfo `json:"commitInfo,omitempty"`
	Add        *dataFile   `json:"add,omitempty"`
	Remove     *dataFile   `json:"remove,omitempty"`
}

type commitInfo struct {
	Operation  string          `json:"operation"`
	Parameters json.RawMessage `json:"operationParameters,omitempty"`
}

type dataFile struct {
	Path            string            `json:"path"`
	Size            int64             `json:"size"`
	PartitionValues map[string]string `json:"partitionValues"`
	DataChange      bool              `json:"dataChange"`
}

// snapshot has the data files of a version, by path.
type snapshot map[string]dataFile

// isTableCommit reports whether a file is a commit after the one that creates its table.
func isTableCommit(name string) bool {
	return strings.Contains(name, "/_delta_log/0") && path.Ext(name) == ".json" && !strings.HasSuffix(name, logName(0))
}

func logName(version int) string { return fmt.Sprintf("/_delta_log/%020d.json", version) }

var decodeCommit = memoized(ofOneHistory, decodeJSONLines[action])

// versions replays the log.
func (t Table) versions(files map[string]File) (all []snapshot, _ error) {
	live := snapshot{}
	for {
		commit, ok := files[t.Name+logName(len(all))]
		if !ok {
			return all, nil
		}
		actions, err := decodeCommit(commit.Content)
		if err == nil && len(actions) == 0 {
			err = io.ErrUnexpectedEOF
		}
		if err != nil {
			return nil, fmt.Errorf("version %d: %w", len(all), err)
		}
		for _, a := range actions {
			switch {
			case a.Add != nil:
				live[a.Add.Path] = *a.Add
			case a.Remove != nil:
				delete(live, a.Remove.Path)
			}
		}
		all = append(all, maps.Clone(live))
	}
}

func latest(versions []snapshot) snapshot {
	if len(versions) == 0 {
		return nil
	}
	return versions[len(versions)-1]
}

// Rows implements Output.
func (t Table) Rows() (rows []oracle.Row, _ error) {
	files := t.Volume.Files(t.Name)
	versions, err := t.versions(files)
	live := latest(versions)
	for _, name := range sortedKeys(live) {
		records, err := decodeParquet(files[t.Name+"/"+name].Content)
		if err != nil {
			return nil, fmt.Errorf("%s is missing or damaged", name)
		}
		for _, r := range records {
			region := live[name].PartitionValues["region"]
			rows = append(rows, Row{r.ID, r.Version, r.File, region, r.Origin, r.Try, r.Code, r.Run}.Seen())
		}
	}
	return rows, err
}

// Exists reports whether the table has been created.
func (t Table) Exists() bool { return len(must(t.versions(t.Volume.Files(t.Name)))) > 0 }

// Insert adds a row, of which only the ID and the region are set.
func (t Table) Insert(r Row) {
	content := must(encodeParquet(fmt.Append(nil, r.ID)))
	name := fmt.Sprintf("inserted%d.parquet", r.ID)
	t.Volume.Put(t.Name+"/"+name, File{Content: content})
	next := latest(must(t.versions(t.Volume.Files(t.Name))))
	next[name] = dataFile{Path: name, Size: int64(len(content)), PartitionValues: map[string]string{"region": r.Region}}
	t.commit(commitInfo{Operation: "WRITE"}, next)
}

// Truncate deletes all rows.
func (t Table) Truncate() { t.commit(commitInfo{Operation: "DELETE"}, nil) }

// Rollback restores the last version with other files than the present one, like RESTORE, if there is one.
func (t Table) Rollback() bool {
	versions := must(t.versions(t.Volume.Files(t.Name)))
	for number, earlier := range slices.Backward(versions) {
		if !slices.Equal(sortedKeys(earlier), sortedKeys(latest(versions))) {
			t.commit(commitInfo{"RESTORE", fmt.Appendf(nil, `{"version":"%d"}`, number)}, earlier)
			return true
		}
	}
	return false
}

// Optimize moves all rows to new files.
func (t Table) Optimize() {
	files, next := t.Volume.Files(t.Name), snapshot{}
	versions := must(t.versions(files))
	for i, name := range sortedKeys(latest(versions)) {
		f := latest(versions)[name]
		f.Path = fmt.Sprintf("optimized-%d-%d.parquet", len(versions), i)
		t.Volume.Put(t.Name+"/"+f.Path, File{Content: files[t.Name+"/"+name].Content})
		next[f.Path] = f
	}
	t.commit(commitInfo{Operation: "OPTIMIZE"}, next)
}

// Vacuum removes the files that no version names, even hidden ones, as Trino does. It may remove old versions too.
func (t Table) Vacuum(onlyLatest bool) {
	files := t.Volume.Files(t.Name)
	kept := must(t.versions(files))
	if onlyLatest {
		kept = []snapshot{latest(kept)}
	}
	for _, version := range kept {
		for name := range version {
			delete(files, t.Name+"/"+name)
		}
	}
	for name := range files {
		if !strings.Contains(name, "/_delta_log/") {
			t.Volume.Remove(name)
		}
	}
}

// commit adds a version with the files of next, unless the table has just these.
func (t Table) commit(info commitInfo, next snapshot) {
	versions := must(t.versions(t.Volume.Files(t.Name)))
	actions, changesRows := []action{{CommitInfo: &info}}, info.Operation != "OPTIMIZE"
	for _, f := range latest(versions).without(next, changesRows) {
		actions = append(actions, action{Remove: &f})
	}
	for _, f := range next.without(latest(versions), changesRows) {
		actions = append(actions, action{Add: &f})
	}
	if len(actions) > 1 {
		t.Volume.Put(t.Name+logName(len(versions)), File{Content: JSONLines(actions)})
	}
}

func (s snapshot) without(other snapshot, dataChange bool) (files []dataFile) {
	for _, name := range sortedKeys(s) {
		if _, shared := other[name]; !shared {
			f := s[name]
			f.DataChange = dataChange
			files = append(files, f)
		}
	}
	return files
}
