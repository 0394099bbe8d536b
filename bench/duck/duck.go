// Package duck runs the benchmarks with DuckDB, which a user could take instead of Fletch.
package duck

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	_ "github.com/duckdb/duckdb-go/v2" // registers the driver "duckdb"
)

// Config says where DuckDB writes the result of a query, and which resources it may use.
type Config struct {
	Output string // path for the result
	Cores  int
	Memory string // memory limit, such as 512MB; empty for DuckDB's default
	// Timing, if not nil, gets a line such as "took 0.25s". That time excludes opening and closing the database.
	Timing io.Writer
}

// Copy writes the rows of a query in any order. It returns when they are on the disk.
func Copy(ctx context.Context, query string, c Config) error {
	// Write one file for each thread. A single file takes twice as long if the result is large.
	return write(ctx, query, "format csv, header true, per_thread_output true", c)
}

// CopyLines writes the only column of a query as lines to a single file, in order.
func CopyLines(ctx context.Context, query string, c Config) error {
	return write(ctx, query, "format csv, header false, delimiter '\x01', quote '', escape ''", c)
}

func write(ctx context.Context, query, options string, c Config) (err error) {
	temporary, err := os.MkdirTemp("", "duck-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(temporary)) }()
	// With preserve_insertion_order, much of a query would run on one core.
	db, err := sql.Open("duckdb", fmt.Sprintf("?threads=%d&preserve_insertion_order=false", c.Cores))
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	settings := "set temp_directory = " + quote(temporary)
	if c.Memory != "" {
		settings += "; set memory_limit = " + quote(c.Memory)
	}
	if _, err := db.ExecContext(ctx, settings); err != nil {
		return err
	}
	began := time.Now()
	statement := fmt.Sprintf("copy (%s) to %s (%s)", query, quote(c.Output), options)
	if _, err := db.ExecContext(ctx, statement); err != nil {
		return err
	}
	if err := sync(c.Output); err != nil {
		return err
	}
	if c.Timing != nil {
		fmt.Fprintln(c.Timing, "took", time.Since(began))
	}
	return nil
}

// sync waits until a file, or a directory with all that it holds, is on the disk. The other contestants do the same.
func sync(output string) error {
	return filepath.WalkDir(output, func(path string, _ fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		file, err := os.Open(path)
		if err != nil {
			return err
		}
		return errors.Join(file.Sync(), file.Close())
	})
}

func quote(s string) string {
	return "'" + strings.ReplaceAll(s, "'", "''") + "'"
}
