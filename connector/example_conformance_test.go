package connector_test

import (
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"fletch/connector"
	"fletch/connector/connectortest"
	"fletch/engine"
)

var orders = []Order{{1, "tea"}, {2, "jam"}, {3, "oil"}, {4, "rye"}, {5, "egg"}, {6, "fig"}}

func TestOrderSource(t *testing.T) {
	connectortest.TestSource(t, func(t *testing.T) connectortest.Source[Order, Page] {
		dir := t.TempDir()
		put := func(name string, page []Order) error {
			return save(filepath.Join(dir, name), slices.Values([][]Order{page}))
		}
		if err := errors.Join(put("a", orders[:4]), put("b", orders[4:])); err != nil {
			t.Fatal(err)
		}
		return connectortest.Source[Order, Page]{
			New:     func(*engine.Job) connector.Source[Order, Page] { return OrderSource(dir) },
			Records: orders,
			Change:  func() error { return put("a", orders[:2]) },
		}
	})
}

func TestOrderSink(t *testing.T) {
	connectortest.TestSink(t, func(t *testing.T) connectortest.Sink[Order, string] {
		dir := t.TempDir()
		return connectortest.Sink[Order, string]{
			New:     func(*engine.Job) connector.Sink[Order, string] { return OrderSink(dir) },
			Records: orders,                                                 // at least 6, with different keys
			Visible: func() ([]Order, error) { return listedOrders(dir) },   // what a reader sees
			Staged:  func() ([]string, error) { return unlistedFiles(dir) }, // markers, such as manifests, don't count
		}
	})
}

// listedOrders reads the files that the manifests list.
func listedOrders(dir string) (all []Order, err error) {
	files, err := listedFiles(dir)
	for _, file := range files {
		some, loadErr := load[Order](file)
		all, err = append(all, some...), errors.Join(err, loadErr)
	}
	return all, err
}

func unlistedFiles(dir string) ([]string, error) {
	listed, err := listedFiles(dir)
	files, globErr := filepath.Glob(filepath.Join(dir, "*", "*"))
	return slices.DeleteFunc(files, func(f string) bool { return filepath.Base(f) == "manifest" || slices.Contains(listed, f) }), errors.Join(err, globErr)
}

func listedFiles(dir string) (files []string, err error) {
	jobs, err := os.ReadDir(dir)
	for _, job := range jobs {
		lists, err := load[[]string](filepath.Join(dir, job.Name(), "manifest"))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
		for _, attempt := range slices.Concat(lists...) {
			files = append(files, filepath.Join(dir, job.Name(), attempt))
		}
	}
	return files, err
}

func load[T any](path string) (values []T, err error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	for d := json.NewDecoder(f); ; {
		var v T
		if err := d.Decode(&v); err == io.EOF {
			return values, nil
		} else if err != nil {
			return nil, err
		}
		values = append(values, v)
	}
}
