package tablecheck

import (
	"bytes"
	"context"
	"errors"
	"path"
	"strconv"
	"strings"

	"fletch/internal/base/plan/where"
)

const sparkDir = "_spark_metadata/"

// spark is the output of Structured Streaming's file sink. Failed and speculative tasks leave files there that no batch has committed. The
// log has a file for each batch, and one whose name ends in .compact also lists the files of all earlier batches.
var spark = &format{
	name: "the output of a Spark streaming query", dir: sparkDir,
	marks: func(name string) bool {
		_, _, ok := sparkBatch(name)
		return ok
	},
	holds:  func(k kind) bool { return k.part || k.columnar },
	likely: func(_ kind, p place) bool { return p.partitions },
	shares: true,
	read:   readSpark,
}

func sparkBatch(name string) (batch uint64, compact, ok bool) {
	number, compact := strings.CutSuffix(name, ".compact")
	batch, err := strconv.ParseUint(number, 10, 63)
	return batch, compact, err == nil
}

// sparkEntry is a line of the log.
type sparkEntry struct {
	Path   string `json:"path"` // an absolute URI
	Size   int64  `json:"size"`
	Action string `json:"action"`
}

func readSpark(ctx context.Context, tree Tree, root string) (snapshot, error) {
	files, err := listAll(ctx, tree, root+sparkDir)
	if err != nil {
		return nil, err
	}
	batches := map[uint64]File{}
	var first, last uint64
	for _, f := range files {
		batch, compact, ok := sparkBatch(path.Base(f.Name))
		if _, twice := batches[batch]; ok && (compact || !twice) {
			batches[batch], last = f, max(last, batch)
		}
		if ok && compact {
			first = max(first, batch)
		}
	}
	var log []File
	for batch := first; batch <= last; batch++ {
		f, ok := batches[batch]
		if !ok {
			return nil, unprovenf("its log lacks batch %d", batch)
		}
		log = append(log, f)
	}
	live, ofRoot := snapshot{}, partitionsOf(root)
	return live, replay(ctx, tree, log, func(text []byte) error {
		version, entries, _ := bytes.Cut(text, []byte("\n"))
		if string(bytes.TrimSpace(version)) != "v1" {
			return errors.New("it does not begin with v1")
		}
		return decodeLines(entries, func(e *sparkEntry) int {
			// The output may have been moved, or Spark may know it by another URL. So only the end of the path counts.
			dir, file := path.Split(where.Unescape(e.Path))
			if name := strings.TrimPrefix(partitionsOf(dir), ofRoot) + file; e.Action == "add" {
				live[name] = liveFile{size: e.Size}
			} else {
				delete(live, name)
			}
			return len(live)
		})
	})
}

// partitionsOf returns the directories such as p=1/ with which the name of a directory ends.
func partitionsOf(dir string) string {
	rest := dir
	for parent := range above(dir) {
		if _, _, ok := where.Directory(rest[len(parent):]); !ok {
			break
		}
		rest = parent
	}
	return dir[len(rest):]
}
