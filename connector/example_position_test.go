package connector_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"

	"fletch/connector"
)

type Span struct{ From, To int }

func LogSource(log Log) connector.Source[Order, Span] {
	offset := func(position string) (int, error) { return strconv.Atoi(cmp.Or(position, "0")) }
	return connector.Source[Order, Span]{
		Name: "log " + log.Dir,
		Advance: func(_ context.Context, from string) (string, error) {
			first, err := offset(from)
			if err != nil {
				return "", err
			}
			end, err := log.End(first)
			return strconv.Itoa(end), err
		},
		PlanRange: func(_ context.Context, from, to string) ([]connector.Split[Span], error) {
			first, err := offset(from)
			end, err2 := offset(to)
			return []connector.Split[Span]{{Value: Span{first, end}}}, errors.Join(err, err2)
		},
		Read: log.Read,
	}
}

// Log stands for the client of a queue. It has a file for each order, whose name is the order's offset.
type Log struct{ Dir string }

func (l Log) path(offset int) string { return filepath.Join(l.Dir, strconv.Itoa(offset)) }

// End returns the offset that the next order will get. It fails if the log has lost orders that were consumed.
func (l Log) End(consumed int) (int, error) {
	files, err := os.ReadDir(l.Dir)
	if err == nil && len(files) < consumed {
		err = connector.Permanent(fmt.Errorf("the log has %d orders, but %d were consumed: restore it", len(files), consumed))
	}
	return len(files), err
}

// Read emits the orders from one offset up to another, which is left out.
func (l Log) Read(ctx context.Context, span Span, emit func(Order) error) error {
	for offset := span.From; offset < span.To; offset++ {
		order, err := loadOne[Order](l.path(offset))
		if err = cmp.Or(err, ctx.Err()); err == nil {
			err = emit(order)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
