package delta

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"iter"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/RoaringBitmap/roaring/v2"
	"go.uber.org/goleak"

	"fletch/engine"
	"fletch/format/parquetio"
	"fletch/internal/driver/probe"
	"fletch/local"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](v T, err error) T {
	check(err)
	return v
}

func toJSON(v any) string { return string(must(json.Marshal(v))) }

// lake is the directory of a table whose log a test writes.
type lake string

type row struct{ ID int64 }

var dataFiles = map[string]string{}

// newLake has the files a, b and "c %+" with the IDs 1 and 2, 3 and 4, and 5 and 6.
func newLake(t testing.TB, commits ...string) lake {
	l := lake(t.TempDir())
	for i, name := range []string{"a", "b", "c %+"} {
		if dataFiles[name] == "" {
			dataFiles[name] = parquetOf(t, row{int64(2*i + 1)}, row{int64(2*i + 2)})
		}
		l.write(name, dataFiles[name])
	}
	for version, text := range commits {
		l.commit(version, text)
	}
	return l
}

func parquetOf[T any](t testing.TB, rows ...T) string {
	dir, job := filepath.Join(t.TempDir(), "out"), engine.NewJob("write")
	parquetio.Write(engine.FlatMap(engine.FromSlice(job, []int{0}), func(int) iter.Seq[T] { return slices.Values(rows) }), dir)
	must(local.Run(t.Context(), job, local.Config{}))
	return string(must(os.ReadFile(must(filepath.Glob(dir + "/*.parquet"))[0])))
}

func (l lake) write(name, content string) {
	name = filepath.Join(string(l), name)
	check(os.MkdirAll(filepath.Dir(name), 0o755))
	check(os.WriteFile(name, []byte(content), 0o644))
}

func inLog(version int, suffix string) string {
	return fmt.Sprintf("_delta_log/%020d.%s", version, suffix)
}

// missing stands for a commit that is not in the log.
const missing = "missing"

func (l lake) commit(version int, text string) {
	if text == missing {
		check(os.RemoveAll(filepath.Join(string(l), inLog(version, "json"))))
		return
	}
	l.write(inLog(version, "json"), l.expand(text))
}

func (l lake) expand(text string) string {
	return strings.NewReplacer("ROOT", string(l), "SIZE", fmt.Sprint(len(dataFiles["a"]))).Replace(text)
}

// storedAction is a row of a checkpoint.
type storedAction struct {
	Protocol *protocol
	MetaData *metadata
	Add      *fileAction
	Sidecar  *struct {
		Path        string
		SizeInBytes int64
	}
}

func (l lake) checkpoint(t testing.TB, actions string) string {
	var rows []storedAction
	for line := range strings.Lines(l.expand(actions)) {
		rows = append(rows, storedAction{})
		check(json.Unmarshal([]byte(line), &rows[len(rows)-1]))
	}
	return parquetOf(t, rows...)
}

func (l lake) open(options ...Option) (*probe.Snapshot, error) {
	return probe.With(options...).OpenTable(context.Background(), string(l))
}

// ids returns the sorted IDs, or the text of the error.
func (l lake) ids(options ...Option) string {
	return idsOf(Read[row](engine.NewJob("read"), string(l), options...))
}

func idsOf(rows engine.Dataset[row]) string {
	ids, err := local.Collect(context.Background(), engine.Map(rows, func(r row) int64 { return r.ID }))
	if slices.Sort(ids); err != nil {
		return err.Error()
	}
	return fmt.Sprint(ids)
}

func expect(t testing.TB, got, want string) {
	t.Helper()
	if !strings.Contains(got, want) {
		t.Errorf("got %s, want %s", got, want)
	}
}

func column(name, typ string, metadata ...string) string {
	if typ[0] != '{' {
		typ = toJSON(typ)
	}
	return fmt.Sprintf(`{"name":%q,"type":%s,"nullable":true,"metadata":{%s}}`, name, typ, strings.Join(metadata, ","))
}

func physical(name string, id int) string {
	return fmt.Sprintf(`"delta.columnMapping.physicalName":%q,"delta.columnMapping.id":%d`, name, id)
}

func structType(columns string) string { return `{"type":"struct","fields":[` + columns + `]}` }

func meta(mapping, columns string, partitions ...string) string {
	return fmt.Sprintf(`{"metaData":{"id":"t","format":{"provider":"parquet"},"schemaString":%s,"partitionColumns":%s,`+
		`"configuration":{"delta.columnMapping.mode":%q}}}`+"\n", toJSON(structType(columns)), toJSON(partitions), mapping)
}

func features(reader, writer string) string {
	return fmt.Sprintf(`{"protocol":{"minReaderVersion":3,"readerFeatures":[%q],"writerFeatures":[%q]}}`+"\n", reader, writer)
}

var (
	id     = column("id", "long")
	create = features("columnMapping", "anything") + meta("none", id)
)

const (
	c        = "c%20%25+"
	noChange = `,"dataChange":false`
)

func add(path string, more ...string) string {
	return fmt.Sprintf(`{"add":{"path":%q,"size":SIZE%s}}`+"\n", path, strings.Join(more, ""))
}

func remove(path string, more ...string) string {
	return strings.Replace(add(path, more...), "add", "remove", 1)
}

func info(members string) string { return `{"commitInfo":{` + members + "}}\n" }

func bitmapOf(rows ...uint32) []byte {
	return append([]byte{0xd1, 0xd3, 0x39, 0x64, 1, 15: 0}, must(roaring.BitmapOf(rows...).ToBytes())...)
}

func encodeZ85(data []byte) (text []byte) {
	for chunk := range slices.Chunk(data, 4) {
		word := binary.BigEndian.Uint32(append(chunk, 0, 0, 0))
		for unit := uint32(85 * 85 * 85 * 85); unit > 0; unit /= 85 {
			text = append(text, z85Digits[word/unit%85])
		}
	}
	return text
}

// without returns an inline deletion vector.
func without(rows ...uint32) string {
	return vectorAt("i", string(encodeZ85(bitmapOf(rows...))), rows...)
}

func vectorAt(storage, place string, rows ...uint32) string {
	return `,"deletionVector":` + toJSON(vector{storage, place, nil, int32(len(bitmapOf(rows...))), int64(len(rows))})
}
