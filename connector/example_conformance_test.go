package connector_test

import (
	"encoding/json"
	"errors"
	"io"
	"maps"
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
			Records: orders,                                                  // at least 6, with different keys
			Visible: func() ([]Order, error) { return committedOrders(dir) }, // what a reader sees
			Staged:  func() ([]string, error) { return filepath.Glob(filepath.Join(dir, ".*")) },
		}
	})
}

func TestLogSource(t *testing.T) {
	connectortest.TestSource(t, func(t *testing.T) connectortest.Source[Order, Span] {
		log, end := Log{t.TempDir()}, 0
		add := func() ([]Order, error) {
			end++
			return orders[end-1 : end], save(log.path(end-1), slices.Values(orders[end-1:end]))
		}
		for range 3 {
			if _, err := add(); err != nil {
				t.Fatal(err)
			}
		}
		return connectortest.Source[Order, Span]{
			New:     func(*engine.Job) connector.Source[Order, Span] { return LogSource(log) },
			Records: orders[:3],
			Add:     add,
		}
	})
}

func TestLedgerSink(t *testing.T) {
	connectortest.TestSink(t, func(t *testing.T) connectortest.Sink[Order, string] {
		db := DB{t.TempDir()}
		return connectortest.Sink[Order, string]{
			New:     func(*engine.Job) connector.Sink[Order, string] { return LedgerSink(db) },
			Records: orders,
			Visible: func() ([]Order, error) { tx, err := db.Snapshot(); return tx.Orders, err },
			Staged:  func() ([]string, error) { tx, err := db.Snapshot(); return slices.Collect(maps.Keys(tx.Staged)), err },
		}
	})
}

// committedOrders reads the files that a reader sees.
func committedOrders(dir string) (all []Order, err error) {
	files, err := filepath.Glob(filepath.Join(dir, "[^.]*", "*"))
	for _, file := range files {
		some, loadErr := load[Order](file)
		all, err = append(all, some...), errors.Join(err, loadErr)
	}
	return all, err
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
